# has: type: TMPFS target: /tmp tmpfs_options { size_bytes: 1048576 }
services:
  app:
    image: app:1
    volumes:
      - {type: tmpfs, target: /tmp, tmpfs: {size: 1048576}}
      - {type: volume, source: data, target: /data, volume: {nocopy: true}}
      - type: bind
        source: static
        target: /static
        read_only: true
        bind:
          propagation: shared
volumes:
  data:
