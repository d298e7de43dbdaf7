# An ordinary Swarm stack: nothing in it is specific to Mure, and Traefik polls at its default interval.
services:
  traefik:
    image: bb:1
    entrypoint: [/traefik]
    command:
      - --providers.swarm=true
      - --entrypoints.web.address=:80
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
    ports: ["8080:80"]
    volumes:
      - ${TRAEFIK}:/traefik:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro
    depends_on: [web]
    deploy:
      update_config: {monitor: 1s}
      placement:
        constraints: [node.role == manager]
  web:
    image: bb:1
    entrypoint: [/bin/busybox, sh, -c]
    # Exits at once on the stop signal, so only the time before it counts.
    command:
      - >-
        echo "release $$RELEASE" >/tmp/index.html; echo long >/tmp/long;
        trap exit TERM; /bin/busybox httpd -f -h /tmp & wait
    environment: [RELEASE]
    deploy:
      replicas: 2
      update_config: {order: "${ORDER}", monitor: 1s}
      labels:
        - traefik.http.routers.web.rule=PathPrefix(`/`)
        - traefik.http.services.web.loadbalancer.server.port=80
