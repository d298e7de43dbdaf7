# has: global { }
# has: env: NODE={{.Node.ID}}
# has: bind_options { propagation: RSLAVE }
version: "3.7"
services:
  exporter:
    image: prom/node-exporter:v1.8.0
    hostname: "{{.Node.Hostname}}"
    environment:
      - NODE={{.Node.ID}}
    command: '--collector.filesystem.mount-points-exclude=^/(sys|proc)($$|/)'
    volumes:
      - /sys/:/host/sys:ro
      - /:/rootfs:ro,rslave
    deploy:
      mode: global
