# has: env: A=1.2 env: B=x env: C= env: D=x env: E=5$ a$1 env: F=1.2 env: G=/home/ada/data
services:
  app:
    image: app:1
    environment:
      A: ${UNSET:-${OTHER:-${TAG}}}
      B: ${TAG:+x}
      C: ${BLANK:+x}
      D: ${BLANK+x}
      E: 5$ a$1
      F: ${TAG:-${UNSET:?not asked for}}
      G: ${UNSET:-$HOME/data}
