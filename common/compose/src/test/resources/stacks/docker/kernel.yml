# has: capability_add: CAP_CHOWN capability_add: CAP_NET_ADMIN capability_drop: ALL
# has: ulimits { name: memlock hard: -1 soft: -1 } ulimits { name: nofile hard: 65536 soft: 1024 }
services:
  search:
    image: search:8
    cap_add: [net_admin, CAP_CHOWN]
    cap_drop: [ALL, MKNOD]
    sysctls:
      - net.ipv4.tcp_syncookies=0
      - net.core.somaxconn=1024
    ulimits:
      nofile: {soft: 1024, hard: 65_536}
      memlock: -1
