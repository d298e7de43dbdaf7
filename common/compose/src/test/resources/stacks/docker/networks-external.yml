# has: networks { target: host }
# has: networks { target: shared aliases: app }
version: "3.4"
services:
  probe:
    image: probe:1
    networks: [outside]
  app:
    image: app:1
networks:
  outside:
    external:
      name: host
  default:
    external:
      name: shared
