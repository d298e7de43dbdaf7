# has: stop_grace_period { seconds: 90 }
# has: nano_cpus: 500000000 memory_bytes: 67108864
# has: replicas: 2
# has: target_port: 80 published_port: 81
version: 3.8
name: store
services:
  web:
    image: web:1
    user: 1000
    command: [sleep, 10]
    read_only: "true"
    stop_grace_period: 90
    ports:
      - {target: 80, published: "80-81", name: web, app_protocol: http}
    deploy:
      replicas: "2"
      resources:
        limits: {cpus: 0.5, memory: 67108864}
