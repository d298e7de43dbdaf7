# has: secrets { name: shop_token
# has: name: token uid: 0 gid: 0 mode: 288
# has: name: /run.sh uid: 0 gid: 0 mode: 493
services:
  app:
    image: app:1
    secrets:
      - {source: token, mode: "${MODE:-0440}"}
    configs:
      - {source: script, target: /run.sh, mode: 755}
secrets:
  token:
    environment: TOKEN
configs:
  script:
    content: |
      echo ${REGION} $$HOME
