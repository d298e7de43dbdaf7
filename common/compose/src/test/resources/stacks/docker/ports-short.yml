# has: target_port: 22 published_port: 22 }
# has: protocol: UDP target_port: 53 published_port: 53
# has: ports { protocol: TCP target_port: 3000 }
services:
  gate:
    image: gate:1
    ports:
      - 2222:22
      - 22:22
      - 53:53
      - 53:53/udp
      - 3000
      - "81:81/tcp"
