# The stack of ClientTraining. Each common key is here, so that the cache has the code that reads it.
x-defaults: &defaults
  logging: {driver: json-file, options: {max-size: 10m}}
  networks: [back]
services:
  web:
    <<: *defaults
    image: registry.example.com/web:${TAG:-1}
    command: serve --port 80
    environment: {MODE: production, WORKERS: 4}
    labels: [team=shop]
    ports: ["8080:80", {target: 443, published: 8443, mode: host}]
    depends_on: {db: {condition: service_healthy}}
    configs: [{source: site, target: /etc/site.conf, mode: 0440}]
    stop_grace_period: 20s
    healthcheck: {test: [CMD, check], interval: 5s, timeout: 1s, retries: 3}
    deploy:
      replicas: 2
      labels: {tier: front}
      resources: {limits: {cpus: "0.5", memory: 256M}, reservations: {memory: 64M}}
      restart_policy: {condition: on-failure, delay: 5s}
      update_config: {parallelism: 1, order: start-first, failure_action: rollback}
    x-mure: {domain: "name=web.localhost,target=80,tls=off"}
  db:
    image: postgres:17
    restart: always
    user: "999"
    environment: [POSTGRES_PASSWORD_FILE=/run/secrets/password]
    secrets: [password]
    networks: {back: {aliases: [database]}}
    volumes: ["data:/data", "/etc/localtime:/etc/localtime:ro"]
    healthcheck: {test: pg_isready}
    deploy: {placement: {constraints: [node.role == manager]}}
networks:
  back:
volumes:
  data:
configs:
  site:
    content: |
      listen 80
secrets:
  password: {environment: MURE_CONFIG}
