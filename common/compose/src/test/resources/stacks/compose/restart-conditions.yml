# has: restart { condition: ANY max_attempts: 1 }
# has: restart { condition: ANY max_attempts: 2 }
# has: restart { condition: NONE max_attempts: 3 }
# warns: services.always.restart: has no effect: deploy.restart_policy replaces it
services:
  always:
    image: app:1
    restart: on-failure
    deploy:
      restart_policy: {condition: always, max_attempts: 1}
  unless-stopped:
    image: app:1
    deploy:
      restart_policy: {condition: unless-stopped, max_attempts: 2}
  never:
    image: app:1
    deploy:
      restart_policy: {condition: no, max_attempts: 3}
