# has: image: web:2
# has: protocol: UDP target_port: 53 published_port: 53 } ports { protocol: TCP target_port: 5353
services:
  web:
    image: web:1
    ports: ["53:53", "53:53/udp"]
---
services:
  web:
    image: web:2
    ports: ["53:5353"]
---
