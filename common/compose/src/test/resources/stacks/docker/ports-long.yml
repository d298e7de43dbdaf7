# has: published_port: 80 mode: HOST } ports { protocol: TCP target_port: 443
services:
  edge:
    image: edge:1
    ports:
      - target: 443
        published: 443
        protocol: tcp
        mode: host
      - {target: 80, published: 80, mode: host}
      - target: 9000
