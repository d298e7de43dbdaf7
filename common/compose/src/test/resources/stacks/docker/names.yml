# has: hosts: 192.0.2.9 zeta hosts: host-gateway node hosts: ::1 six
services:
  listed:
    image: app:1
    dns: 192.0.2.53
    dns_search: [b.example, a.example]
    extra_hosts: ["zeta:192.0.2.9", "node:host-gateway", "six:::1", "db db.example:192.0.2.7"]
  mapped:
    image: app:1
    extra_hosts:
      zeta: 192.0.2.0
      alpha: 192.0.2.1
      mu: 192.0.2.5
