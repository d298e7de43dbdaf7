# has: networks { target: host }
# lacks: shop_default
# lacks: 8123
# warns: services.home.ports: has no effect
services:
  home:
    image: home:1
    network_mode: host
    ports: ["8123:8123"]
