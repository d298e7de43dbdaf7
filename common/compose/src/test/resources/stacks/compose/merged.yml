# then: parts/production.yml
# has: source: pg17 target: /data
# has: source: uploads target: /uploads
# has: key: device value: STACKS/compose/media
# has: source: shop_cache target: /cache
# has: name: shop_back labels { key: com.docker.stack.namespace value: shop } labels { key: stage value: prod }
# has: internal: true
# has: subnet: 10.2.0.0/24
# has: aliases: dev aliases: prod
# has: secret_name: password
# has: name: site-1 labels { key: com.docker.stack.namespace value: shop } data: prod
# has: only_at: 10.0.0.1
# has: stop_grace_period { seconds: 691200 }
# has: replicas: 16
# has: soft: 64
# lacks: --debug
# lacks: wrapper
# lacks: 127.0.0.1
# warns: parts/production.yml:5: services.db.ports: replaces the address in merged.yml:25
services:
  db:
    image: db:1
    entrypoint: wrapper
    command: serve --debug
    ports: ["127.0.0.1:81:80"]
    volumes: ["data:/data", "uploads:/uploads", "media:/media", "cache:/cache"]
    networks: {back: {aliases: [dev]}}
    secrets: [password]
    configs: [site]
volumes:
  data: {name: pg17}
  uploads: {external: true}
  media: {driver_opts: {type: none, o: bind, device: /media}}
  cache: {name: cache-dev}
networks:
  back: {internal: true, ipam: {config: [{subnet: 10.1.0.0/24}]}}
secrets:
  password: {file: absent.txt}
configs:
  site: {name: site-1, content: dev}
