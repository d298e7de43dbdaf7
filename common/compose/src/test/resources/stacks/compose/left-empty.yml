# has: container { image: app:1 labels { key: com.docker.stack.namespace value: shop } }
services:
  app:
    image: app:1
    environment:
      # - DEBUG=1
    volumes:
    command:
    ports:
    networks:
    privileged: false
volumes:
networks:
