services:
  web:
    build: !reset null
    environment:
      DEBUG: !reset
    ports: !override ["443:80"]
    volumes: !reset []
  mail: !reset
