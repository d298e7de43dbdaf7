# has: image: queue:4 env: QUEUE=4
# has: source: STACKS/compose/parts/spool
# has: depends_on: shop_queue
include:
  - parts/queue.yml
  - path: [parts/queue.yml]
    project_directory: parts
    env_file: parts/.env
services:
  web:
    image: web:1
    depends_on: [queue]
