# has: target_port: 7002 published_port: 8002
services:
  media:
    image: media:1
    ports:
      - "8000-8002:7000-7002"
      - "9998-10001:9998-10001/udp"
      - "5000-5001"
