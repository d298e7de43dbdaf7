# then: parts/reset.yml
# has: image: web:1 env: KEPT=1 labels
# has: endpoint { ports { protocol: TCP target_port: 80 published_port: 443 } }
# lacks: mounts
# lacks: shop_mail
services:
  web:
    image: web:1
    build: .
    environment: {DEBUG: 1, KEPT: 1}
    ports: ["8080:80"]
    volumes: [".:/src"]
  mail:
    image: mail:1
