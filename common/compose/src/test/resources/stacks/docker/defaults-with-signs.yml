# has: env: HASH=$2y$05$abc env: HOST={{.Node.Hostname}} env: URL=http://a-b:80/?c=d
services:
  app:
    image: app:1
    environment:
      - HASH=${HASH:-$2y$05$abc}
      - HOST=${HOST:-{{.Node.Hostname}}}
      - URL=${URL:-http://a-b:80/?c=d}
