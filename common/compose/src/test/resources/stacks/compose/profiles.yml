# profile: metrics
# has: shop_exporter
# lacks: shop_debugger
services:
  web:
    image: web:1
  exporter:
    image: exporter:1
    profiles: [metrics, all]
  debugger:
    build: .
    env_file: not-here.env
    profiles: [debug]
