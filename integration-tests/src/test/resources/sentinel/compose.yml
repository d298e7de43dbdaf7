# Adds an idle task on each node to the manual's recipe, in which a test can run writer.py.
version: "3.8"
services:
  client:
    image: rq:1
    command: [python3, -c, "import signal; signal.pause()"]
    stop_signal: SIGKILL
    deploy: {mode: global}
