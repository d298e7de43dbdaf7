# has: env: A=1.2 env: B=d env: C= env: D=d env: E= env: F=1.2 env: G=$ ${TAG} env: K$TAG=v
# has: replicas: 3
# warns: the variable UNSET is not set
services:
  app:
    image: app:${TAG}
    environment:
      A: $TAG
      B: ${BLANK:-d}
      C: ${BLANK-d}
      D: ${UNSET-d}
      E: ${UNSET}
      F: ${TAG:?which one}
      G: $$ $${TAG}
      K$TAG: v
    deploy:
      replicas: ${REPLICAS:-3}
