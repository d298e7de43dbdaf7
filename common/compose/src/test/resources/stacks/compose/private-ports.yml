# has: target_port: 5432 published_port: 5432 only_at: 127.0.0.1
# has: published_port: 5433 only_at: ::1
# has: published_port: 9187 only_at: 192.0.2.1
services:
  db:
    image: postgres:17
    ports:
      - 127.0.0.1:5432:5432
      - "[::1]:5433:5432"
      - "127.0.0.1::8008"
      - {target: 9187, published: 9187, host_ip: 192.0.2.1}
