x-quick: &quick
  update_config: {monitor: 2s, order: start-first}
  rollback_config: {monitor: 2s, order: start-first}

x-app: &app
  image: bb:1
  entrypoint: [/bin/busybox, sh, /shop.sh]
  configs: [shop.sh]
  secrets: [password]
  stop_grace_period: 3s

x-serving: &serving
  test: [CMD, /bin/busybox, nc, 127.0.0.1, "80", -e, /bin/busybox, "true"]
  interval: 2s
  retries: 30

services:
  proxy:
    <<: *app
    command: proxy
    secrets: []
    ports: ["8080:80"]
    healthcheck: *serving
    depends_on: [web]
    deploy: *quick
  web:
    <<: *app
    command: web
    environment:
      RELEASE: ${WEB:-${RELEASE}}
    configs: [shop.sh, banner]
    tmpfs: /www
    healthcheck: *serving
    depends_on: [worker]
    deploy:
      <<: *quick
      replicas: 2
  worker:
    <<: *app
    command: worker
    environment: [RELEASE]
    depends_on:
      migrate: {condition: service_completed_successfully}
    deploy: *quick
  migrate:
    <<: *app
    command: migrate
    environment: [RELEASE]
    depends_on: [db]
  db:
    image: redis:3.0.6
    command: /usr/bin/redis-server /run/secrets/password --dir /data --appendonly yes
    secrets: [password]
    volumes: ["data:/data"]
    ports: ["127.0.0.1:6379:6379"]
    deploy:
      update_config: {monitor: 2s}
  probe:
    <<: *app
    command: probe
    network_mode: host
    deploy:
      placement:
        constraints: [node.hostname == a1]

volumes:
  data:

configs:
  shop.sh: {file: shop.sh}
  banner: {content: "${BANNER:-open}"}

secrets:
  password: {file: password.conf}
