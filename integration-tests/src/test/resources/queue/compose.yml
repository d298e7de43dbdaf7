# Extends the file of the manual's recipe for queue workers. The test injects no fault into a1.
x-on-a1: &on-a1 {constraints: [node.hostname == a1]}

x-gunicorn: &gunicorn
  image: rq:1
  command: [gunicorn, --bind, ":80", --threads, "4", --keep-alive, "75", --timeout, "0", "app:web()"]
  healthcheck: {interval: 1s, start_period: 10m}
  depends_on: [redis]

services:
  redis:
    ports: ["6379:6379"]
    deploy:
      placement: *on-a1
      update_config: {monitor: 1s}
  worker:
    environment: {RELEASE: "${RELEASE}"}
    deploy:
      placement: {constraints: [node.hostname != a1]}
      update_config: {monitor: 1s}
      rollback_config: {monitor: 1s}
    x-mure:
      update-start-deadline: ${DEADLINE:-0s}
      update-progress-deadline: ${DEADLINE:-0s}
  nginx:
    image: rq:1
    command: [nginx, -c, /nginx.conf]
    ports: ["8080:80"]
    depends_on: [api]
    deploy:
      placement: *on-a1
      update_config: {monitor: 1s}
    x-mure: {health-tcp: 80}
  api:
    <<: *gunicorn
    environment: [RELEASE]
    deploy:
      placement: {constraints: ["node.hostname ${API_NODES:-!= a1}"]}
      update_config: {monitor: 1s, order: start-first}
      rollback_config: {monitor: 1s, order: start-first}
    x-mure: {health-http: /}
  files:
    <<: *gunicorn
    # Without threads, gunicorn closes its socket as soon as it has written a response.
    command: [gunicorn, --bind, ":80", --workers, "2", --timeout, "0", "app:web()"]
    environment: {RELEASE: "${FILES_RELEASE:-${RELEASE}}"}
    deploy:
      placement: *on-a1
      update_config: {monitor: 1s, order: start-first}
    x-mure: {health-http: /, domain: "files.test:80,tls=off", drain-period: 10m}
