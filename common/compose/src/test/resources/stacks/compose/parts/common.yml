services:
  base:
    image: base:1
    environment: {LEVEL: info, ZONE: a}
    volumes: ["./certs:/certs"]
  unused:
    image: ${UNSET:?nobody extends this}
