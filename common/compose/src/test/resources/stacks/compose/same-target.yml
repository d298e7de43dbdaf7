# has: source: /srv/new target: /data
# has: source: /srv/logs target: /logs
# lacks: /srv/old
# warns: has no effect: a later mount has the same target
services:
  app:
    image: app:1
    volumes:
      - /srv/old:/data/
      - /srv/logs:/logs
      - {type: bind, source: /srv/new, target: /data}
