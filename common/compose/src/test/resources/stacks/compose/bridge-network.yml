# has: networks { target: bridge }
# lacks: shop_default
services:
  app:
    image: app:1
    networks: [bridge]
networks:
  bridge: {external: true}
