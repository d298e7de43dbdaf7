# has: parallelism { percent: 25 } order: AUTO min_healthy { seconds: 10 } canary { count: 1 } pause_after { percent: 50 }
# has: client_address_kept: true } drain_period { seconds: 30 } shutdown_delay { }
# has: secrets { secret_name: token env: TOKEN }
services:
  web:
    image: web:1
    ports:
      - {target: 80, published: 80, x-mure: {client_address_kept: true}}
    secrets:
      - {source: token, x-mure: {env: TOKEN, file: null}}
    deploy:
      update_config: {parallelism: 25%, order: auto}
    x-mure:
      max_unavailable: 2
      update: {canary: 1, min_healthy: 10s, pause_after: [50%]}
      endpoint: {drain_period: 30s, shutdown_delay: 0s}
secrets:
  token:
    external: true
