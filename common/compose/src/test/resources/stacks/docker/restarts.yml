# has: restart { condition: ON_FAILURE max_attempts: 4 }
# has: restart { condition: NONE delay { } max_attempts: 3 window { seconds: 120 } }
services:
  short:
    image: app:1
    restart: on-failure:4
  both:
    image: app:1
    restart: always
    deploy:
      restart_policy: {condition: none, delay: 0s, max_attempts: 3, window: 120s}
