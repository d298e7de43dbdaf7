# has: image: app:1.2 env: A=north.example\t$5 env: B=$REGION # kept env: LINES=one\ntwo env: REGION=north labels
services:
  app:
    image: app:${TAG}
    environment:
      - A=${ADDRESS}
      - B=${LITERAL}
      - LINES
      - REGION
