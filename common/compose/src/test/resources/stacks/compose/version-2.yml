# has: limits { nano_cpus: 1500000000 memory_bytes: 536870912 pids: 50 } reservations { memory_bytes: 134217728 } swap_bytes: 536870912 memory_swappiness: 0
# has: groups: 44 dns { options: ndots:1 } oom_score_adj: -500
# has: replicas: 3
# warns: cpu_shares: has no effect
version: "2.4"
services:
  app:
    image: app:1
    scale: 3
    cpus: 1.5
    cpu_shares: 512
    mem_limit: 512m
    memswap_limit: 1g
    mem_reservation: 128m
    mem_swappiness: 0
    pids_limit: 50
    group_add: [44]
    dns_opt: ["ndots:1"]
    oom_score_adj: -500
    healthcheck: {start_interval: 2s}
