# has: replicated_job { total_completions: 4 }
# has: global_job { }
services:
  once:
    image: app:1
    deploy: {mode: replicated-job}
  batch:
    image: app:1
    deploy: {mode: replicated-job, replicas: 4}
  prune:
    image: app:1
    deploy: {mode: global-job}
