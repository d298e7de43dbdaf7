# has: name: /a uid: 0 gid: 0 mode: 288
# has: name: /b uid: 0 gid: 0 mode: 444
# has: config_name: site-1.2
# warns: counts as a decimal number, as with Docker: write 0444
services:
  web:
    image: web:1
    configs:
      - site
      - {source: site, target: /a, mode: 0o440}
      - {source: site, target: /b, mode: 444}
configs:
  site:
    name: site-${TAG}
    file: parts/site.conf
    template_driver: golang
    labels: {team: web}
