# has: env: A=1.10 env: B=1000000.0 env: C=2024-01-01 env: D=0444 env: E=true env: F=22:22 env: G=null env: TAG= labels
# warns: TAG stays empty
services:
  app:
    image: app:1
    environment:
      A: 1.10
      B: 1000000.0
      C: 2024-01-01
      D: 0444
      E: true
      F: 22:22
      G: "null"
      TAG: ""
      UNSET:
