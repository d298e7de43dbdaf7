# has: init: true
# warns: init.yml:8: services.plain.init: has no effect: it is the default, and does not override an engine that runs with --init
services:
  web:
    image: web:1
    init: true
  plain:
    init: false
    image: web:1
