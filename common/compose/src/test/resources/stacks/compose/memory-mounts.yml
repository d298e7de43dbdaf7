# has: type: TMPFS target: /dev/shm tmpfs_options { size_bytes: 268435456 }
# has: type: TMPFS target: /run }
# has: target: /tmp tmpfs_options { size_bytes: 67108864 mode: 1023 }
# warns: of its options only size, mode and ro
services:
  browser:
    image: browser:1
    shm_size: 256mb
    tmpfs:
      - /run
      - /tmp:rw,exec,size=64m,mode=1777
