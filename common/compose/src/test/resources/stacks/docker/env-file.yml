# has: env: COMMENT=x # y env: DOLLAR=$TAG env: LEVEL=own env: QUOTED=\"q\" env: TAG=1.2
# warns: parts/app.env:4: quotes, comments and trailing spaces are part of the value
# warns: parts/app.env:6: $ is part of the value
services:
  app:
    image: app:1
    env_file: parts/app.env
    environment:
      LEVEL: own
