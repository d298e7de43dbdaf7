# has: args: set -e\necho $HOME\n
# has: args: serve args: --port args: 80
services:
  literal:
    image: app:1
    entrypoint: ["/bin/sh", "-c"]
    command:
      - |
        set -e
        echo $$HOME
  folded:
    image: app:1
    command: >-
      serve
      --port 80
