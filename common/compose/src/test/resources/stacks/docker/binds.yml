# has: source: STACKS/docker/site target: /site
# has: source: STACKS/shared target
# has: source: /home/ada/keys
services:
  web:
    image: web:1
    volumes:
      - ./site/:/site:cached
      - ../shared:/shared:rw
      - ~/keys:/keys:ro
      - /cache
