# has: env: EMPTY= env: LEVEL=own env: TAG=1.2 env: URL=http://a/?b=c#d
services:
  app:
    image: app:1
    env_file: parts/plain.env
    environment:
      LEVEL: own
