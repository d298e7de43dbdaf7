# has: setup:1 labels { key: com.docker.stack.namespace value: shop } } restart { condition: ON_FAILURE }
# has: job:1 labels { key: com.docker.stack.namespace value: shop } } restart { condition: NONE }
# warns: services.both.restart: has no effect: deploy.restart_policy replaces it
services:
  setup:
    image: setup:1
    restart: "no"
  job:
    image: job:1
    restart: "no"
    deploy: {mode: replicated-job}
  both:
    image: app:1
    restart: "no"
    deploy:
      restart_policy: {delay: 1s}
