# has: env: A1=one env: A=yes env: B=on env: EMPTY= env: GREETING=Grüß dich 🙂 env: PORT=80 env: TAG=1.2
services:
  app:
    image: app:1
    environment:
      TAG:
      PORT: 80
      B: on
      A: yes
      A1: one
      EMPTY: ""
      GREETING: Grüß dich 🙂
