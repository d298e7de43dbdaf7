# has: args: sh args: -c args: a \"b c\" args: d e
# has: args: printf args: an args: x#y args: next
services:
  quoted:
    image: app:1
    entrypoint: /sbin/tini --
    command: "sh -c 'a \"b c\"' d\\ e"
  commented:
    image: app:1
    command: |
      printf "a\n" x#y # no word
      next
