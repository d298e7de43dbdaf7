# has: constraints: node.role == worker constraints: node.labels.disk!=slow preferences { spread { spread_descriptor: node.labels.zone } } max_replicas: 1
services:
  web:
    image: web:1
    deploy:
      replicas: 0
      endpoint_mode: dnsrr
      placement:
        constraints: [node.role == worker, "node.labels.disk!=slow"]
        preferences:
          - spread: node.labels.zone
        max_replicas_per_node: 1
