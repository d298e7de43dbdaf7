# has: dir: /srv user: 1000:1000
# has: log_driver { name: json-file options { key: max-file value: 3 }
services:
  app:
    image: registry.example:5000/team/app:1
    user: 1000:1000
    working_dir: /srv
    init: true
    tty: true
    read_only: true
    stop_signal: SIGQUIT
    stop_grace_period: 1m
    labels: {tier: back, bare: }
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}
    deploy:
