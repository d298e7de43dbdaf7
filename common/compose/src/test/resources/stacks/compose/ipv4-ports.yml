# has: target_port: 81 published_port: 81 only_at: 0.0.0.0 }
# has: target_port: 82 published_port: 82 only_at: 0.0.0.0 }
# has: target_port: 83 published_port: 83 }
services:
  gate:
    image: gate:1
    ports:
      - "0.0.0.0:81:81"
      - {target: 82, published: 82, host_ip: 0.0.0.0}
      - "[::]:83:83"
