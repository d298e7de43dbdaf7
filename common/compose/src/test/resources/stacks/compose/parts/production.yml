services:
  db:
    entrypoint:
    command: null
    ports: ["10.0.0.1:81:80"]
    networks: {back: {aliases: [prod]}}
    stop_grace_period: 1w1d
    ulimits: {nofile: 0o100}
    deploy: {replicas: 0x10}
volumes:
  data: {labels: {stage: prod}}
  uploads:
  media: {driver_opts: {device: ./media}}
  cache: !override {}
networks:
  back: {labels: {stage: prod}, ipam: {config: [{subnet: 10.2.0.0/24}]}}
secrets:
  password: {external: true}
configs:
  site: {content: prod}
