# has: restart { condition: NONE } networks { target: shop_default aliases: migrate } } replicated_job { total_completions: 1 } } depends_on: shop_db
# has: depends_on: shop_migrate }
# warns: depends_on.db.restart: has no effect
services:
  web:
    image: shop:1
    depends_on:
      migrate:
        condition: service_completed_successfully
      tracing:
        required: false
  migrate:
    image: shop:1
    depends_on:
      db:
        condition: service_healthy
        restart: true
  db:
    image: postgres:17
