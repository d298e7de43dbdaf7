# has: subnet: 10.70.0.0/20 internal: true attachable: true options { key: encrypted }
# has: target: shop_back aliases: rest aliases: api
# lacks: unused
services:
  api:
    image: api:1
    networks:
      front:
      default:
      back:
        aliases: [rest]
networks:
  unused:
  front:
    name: everybody
    labels: [team=web]
  back:
    driver: overlay
    internal: true
    attachable: true
    driver_opts:
      encrypted: ""
    ipam:
      driver: default
      config:
        - subnet: 10.70.0.0/20
