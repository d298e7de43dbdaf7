# has: source: STACKS/docker/site target: /site
# has: source: STACKS/shared target
# has: source: /home/ada/keys
# warns: the option noatime has no effect
services:
  web:
    image: web:1
    volumes:
      - ./site/:/site:cached
      - ../shared:/shared:rw
      - ~/keys:/keys:ro,noatime
      - /cache
