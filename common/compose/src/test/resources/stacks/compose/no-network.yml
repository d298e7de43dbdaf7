# has: networks { target: none }
# lacks: shop_default
# lacks: 8080
# warns: services.convert.ports: has no effect: with network_mode: none nothing reaches the container
services:
  convert:
    image: convert:1
    network_mode: none
    ports: ["8080:80"]
