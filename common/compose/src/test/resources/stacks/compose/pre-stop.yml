# has: pre_stop { command: flush command: all of it } pre_stop { command: unmount
# has: user: 1000 privileged: true dir: /data env: TAG=1.2 env: MODE=$fast }
# lacks: UNSET
services:
  db:
    image: db:1
    pre_stop:
      - command: flush 'all of it'
      - command: [unmount]
        user: 1000
        privileged: true
        working_dir: /data
        environment: [TAG, UNSET, MODE=$$fast]
