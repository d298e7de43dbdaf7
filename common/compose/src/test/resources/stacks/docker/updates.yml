# has: failure_action: ROLLBACK monitor { seconds: 60 } max_failure_ratio: 0.3 parallelism { count: 2 } order: START_FIRST
# has: rollback { parallelism { count: 0 }
services:
  web:
    image: web:1
    deploy:
      replicas: 6
      update_config:
        parallelism: 2
        delay: 10s
        order: start-first
        failure_action: rollback
        monitor: 1m
        max_failure_ratio: 0.3
      rollback_config:
        parallelism: 0
