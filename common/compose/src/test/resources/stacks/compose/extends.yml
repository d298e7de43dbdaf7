# has: image: base:1 args: work env: LEVEL=debug env: ZONE=a
# has: source: STACKS/compose/parts/certs
services:
  worker:
    extends: web
    command: work
  web:
    extends: {file: parts/common.yml, service: base}
    environment: [LEVEL=debug]
