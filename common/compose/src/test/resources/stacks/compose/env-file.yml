# has: env: COMMENT=x env: DOLLAR=1.2 env: LEVEL=info env: QUOTED=q
# has: env: COMMENT=x # y env: DOLLAR=$TAG env: LEVEL=info env: QUOTED=\"q\" env: TAG=1.2
# has: env: REGION=north env: TAG=0.1 env: TOKEN=open#sesame
# has: key: LEVEL value: error
services:
  parsed:
    image: app:1
    env_file:
      - parts/app.env
      - {path: local.env, required: false}
  raw:
    image: app:1
    env_file:
      - {path: parts/app.env, format: raw}
  exported:
    image: app:1
    env_file: .env
    label_file: ../docker/parts/prod.env
