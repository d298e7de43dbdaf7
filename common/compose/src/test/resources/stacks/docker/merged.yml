# then: parts/prod.yml
# has: image: web:2 args: serve env: KEPT=1 env: LEVEL=error env: NEW=2
# has: constraints: node.role==worker constraints: node.labels.prod==1
# has: source: STACKS/docker/prod target: /a
# lacks: max-size
version: "3.9"
services:
  web:
    image: web:1
    command: serve --debug
    environment: [KEPT=1, NEW=1]
    dns: [192.0.2.1]
    ports: ["443:443", "80:8080"]
    volumes: ["data:/z", "./dev:/a"]
    secrets: [{source: password, target: db, mode: 0400}]
    networks:
      back:
    logging: {driver: json-file, options: {max-size: 1m}}
    deploy:
      replicas: 2
      placement:
        constraints: [node.role==worker]
  worker:
    image: worker:1
    volumes: ["/z:/z", "/a:/a", "cache:/cache"]
networks:
  back:
volumes:
  data:
  cache:
    labels: {stage: dev}
secrets:
  password:
    file: parts/password.txt
