# has: limits { nano_cpus: 500000000 memory_bytes: 1610612736 pids: 100 }
# has: kind: gpu value: 2
services:
  model:
    image: model:1
    deploy:
      resources:
        limits: {cpus: '0.50', memory: 1.5G, pids: 100}
        reservations:
          cpus: '.25'
          memory: 20mb
          generic_resources:
            - discrete_resource_spec: {kind: gpu, value: 2}
