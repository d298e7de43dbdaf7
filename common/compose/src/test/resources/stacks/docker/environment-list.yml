# has: env: OPTS=-Xms1g -Da=b env: TAG=1.2 env: TWICE=2 env: cluster.name=logs
services:
  app:
    image: app:1
    environment:
      - cluster.name=logs
      - TWICE=1
      - "OPTS=-Xms1g -Da=b"
      - TAG
      - TWICE=2
