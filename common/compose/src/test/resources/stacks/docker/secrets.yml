# has: file { name: password uid: 0 gid: 0 mode: 292 } secret_name: shop_password
# has: file { name: tls.key uid: 101 gid: 102 mode: 256 } secret_name: key-2
services:
  app:
    image: app:1
    secrets:
      - password
      - {source: key, target: tls.key, uid: "101", gid: "102", mode: 0400}
secrets:
  password:
    file: ./parts/password.txt
  key:
    external: true
    name: key-2
