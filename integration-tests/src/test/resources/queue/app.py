"""The web application and the job of QueueWorkerIT. The test observes and controls both through Redis.

BackendReleasesIT runs `counter` and `slow_counter`.
"""
import os
import select
import time

import redis
import rq

RELEASE = os.environ["RELEASE"]
store = redis.Redis("redis")


def await_gate(name):
    """Blocks until the test opens the gate, which then stays open."""
    store.brpoplpush("gate:" + name, "gate:" + name)


def job(name):
    store.rpush("started", name)
    await_gate(name)
    store.rpush("finished", f"{name} by release {RELEASE}")


def download(connection):
    """Fills all buffers up to a client that does not read, so that the response's end stays in this task's socket."""
    chunk = bytes(4096)
    size = 0
    # A socket stops being writable well before it is full, so no write blocks.
    while select.select([], [connection], [], 2)[1]:
        size += len(chunk)
        yield chunk
    store.set("download-size", size)


def respond(request, start_response):
    path = request["PATH_INFO"]
    start_response("200 OK", [("Content-Type", "application/octet-stream")])
    if path == "/download":
        return download(request["gunicorn.socket"])
    # Keeps requests in flight, and their rate too low to starve the cluster of CPU time.
    time.sleep(1 if path == "/long" else 0.2)
    if path.startswith("/enqueue/"):
        rq.Queue(connection=store).enqueue(job, path.removeprefix("/enqueue/"), job_timeout=-1)
    return [f"release {RELEASE}".encode()]


def web():
    if RELEASE == "broken":
        await_gate("crash")
        raise RuntimeError("this release is broken")
    return respond


def slow_counter():
    """Takes longer to load than a verdict would. With --preload, gunicorn listens only afterwards."""
    time.sleep(40)
    return counter


def counter(request, start_response):
    """Counts visits in Redis. The broken release passes its health check, and fails all other requests."""
    if request["PATH_INFO"] != "/healthz":
        with redis.Redis("redis", socket_timeout=2) as database:
            database.incrby("visits", "one" if RELEASE == "broken" else 1)
    start_response("200 OK", [])
    return [f"release {RELEASE}".encode()]
