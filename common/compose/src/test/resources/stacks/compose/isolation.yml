# has: image: app:1
# has: type: TMPFS target: /run
# warns: blkio_config: has no effect: the container runs without these limits
# then: parts/without-isolation.yml
services:
  app:
    image: app:1
    userns_mode: auto
    network_mode: service:vpn
    volumes_from: [vpn]
    tmpfs: ["/run:noexec,nosuid"]
    blkio_config: {weight: 300}
  vpn:
    image: vpn:1
    volumes_from: []
  debug:
    image: debug:1
    profiles: [debug]
    network_mode: service:app
