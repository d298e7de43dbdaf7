version: "3.9"
services:
  web:
    image: web:2
    command: serve
    env_file: [parts/prod.env]
    environment: {NEW: "2"}
    dns: [192.0.2.2]
    ports: ["80:80"]
    volumes: ["./prod:/a"]
    secrets:
      - {source: password, target: db}
    networks:
      back: {aliases: [prod]}
    logging: {driver: journald}
    deploy:
      replicas: 0
      placement:
        constraints: [node.labels.prod==1]
  worker:
    user: nobody
  backup:
    image: backup:1
volumes:
  data:
    driver: local
  cache:
    labels: {stage: prod}
secrets:
  password:
    external: true
