# has: restart { condition: NONE } networks { target: shop_default aliases: setup } } replicated_job { total_completions: 0 }
# has: depends_on: shop_setup }
services:
  web:
    image: shop:1
    depends_on:
      setup:
        condition: service_completed_successfully
  setup:
    image: shop:1
    deploy:
      mode: replicated
      replicas: ${RUN_SETUP:-0}
