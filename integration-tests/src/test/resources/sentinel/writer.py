"""Appends numbers to a list through Sentinel until its standard input is closed.

Prints "writing" after the first acknowledged write, and one JSON object at the end.
"""
import contextlib
import json
import select
import sys
import time
import uuid

import redis

KEY = uuid.uuid4().hex
SENTINELS = [(f"sentinel{slot}", 26379) for slot in (1, 2, 3)]
# The timeout makes the client ask the Sentinels again if a primary falls silent.
TIMEOUT = 1


class Sentinels(redis.Sentinel):
    def discover_master(self, service_name):
        """Asks as Redis's specification for clients says. The library's own query lags until a failover has ended."""
        for sentinel in self.sentinels:
            with contextlib.suppress(redis.RedisError):
                return sentinel.sentinel_get_master_addr_by_name(service_name)
        raise redis.ConnectionError("no Sentinel responds")


primary = Sentinels(SENTINELS, socket_timeout=TIMEOUT).master_for("kv")
acknowledged = set()
last_member = last_time = None
longest_gap = handovers = number = 0


def is_stopped():
    return bool(select.select([sys.stdin], [], [], 0.02)[0])


while True:
    stopped = is_stopped()
    number += 1
    try:
        _, config = primary.pipeline().rpush(KEY, number).config_get("replica-announce-ip").execute()
    except redis.RedisError:
        continue
    now, member = time.monotonic(), config["replica-announce-ip"]
    if last_time is None:
        print("writing", flush=True)
    else:
        longest_gap = max(longest_gap, now - last_time)
        handovers += member != last_member
    acknowledged.add(number)
    last_member, last_time = member, now
    if stopped:
        break

stored = {int(item) for item in primary.lrange(KEY, 0, -1)}
print(json.dumps({"acknowledged": len(acknowledged), "lost": len(acknowledged - stored), "handovers": handovers,
                  "longestGapSeconds": longest_gap}))
