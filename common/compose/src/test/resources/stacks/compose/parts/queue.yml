services:
  queue:
    image: queue:${QUEUE}
    environment: [QUEUE]
    volumes: ["./spool:/spool"]
