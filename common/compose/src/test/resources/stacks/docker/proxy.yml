# has: key: traefik.http.middlewares.auth.basicauth.users value: ada:$apr1$x8$Qm
# has: type: BIND source: /var/run/docker.sock target: /var/run/docker.sock read_only: true
# lacks: networks { name:
# warns: networks.public.attachable: has no effect
version: '3.3'
services:
  proxy:
    image: traefik:v3.1
    command:
      - --providers.swarm
      - --entrypoints.web.address=:80
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
    networks: [public]
    deploy:
      labels:
        - traefik.enable=true
        - "traefik.http.routers.api.rule=Host(`${DOMAIN:-example.org}`) && PathPrefix(`/api`)"
        - traefik.http.middlewares.auth.basicauth.users=ada:$$apr1$$x8$$Qm
networks:
  public:
    external: true
    attachable: true
