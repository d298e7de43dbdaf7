# has: driver_config { name: local options { key: device value: :/export }
# has: source: old target: /old }
# has: source: db-{{.Task.Slot}}
services:
  db:
    image: db:1
    volumes:
      - remote:/remote:nocopy
      - old:/old
      - slot:/data
volumes:
  remote:
    driver: local
    driver_opts: {type: nfs, o: "addr=192.0.2.1,rw", device: ":/export"}
    labels: {backup: daily}
  old:
    external: true
  slot:
    name: 'db-{{.Task.Slot}}'
