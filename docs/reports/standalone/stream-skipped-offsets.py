"""A stream consumer skips messages if its offset arrives on the replica while it subscribes.

Start it with run.sh. With --control, it asks only for offsets that the replica already has.
"""

import multiprocessing
import random
import sys
import time
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node)).channel()


def publish() -> None:
    channel = connect("n1")
    while True:
        for _ in range(5):
            channel.basic_publish("", "stream1", b"x")
        channel.connection.sleep(0.001)


def first_offset(channel: Any, start: object) -> int:
    """Subscribes, and returns the offset of the first delivery."""
    deliveries = channel.consume("stream1", arguments={"x-stream-offset": start}, inactivity_timeout=30)
    method, properties, _ = next(deliveries)
    channel.basic_ack(method.delivery_tag)
    channel.cancel()
    return int(properties.headers["x-stream-offset"])


def await_replica(node: str) -> Any:
    """Returns a channel on the node, once its replica runs."""
    for _ in range(60):
        channel = connect(node)
        channel.basic_qos(prefetch_count=1)
        try:
            first_offset(channel, "first")
            return channel
        except pika.exceptions.ChannelClosedByBroker:
            time.sleep(1)
    raise TimeoutError(f"{node} has no replica")


connect("n1").queue_declare("stream1", durable=True, arguments={"x-queue-type": "stream"})
multiprocessing.Process(target=publish, daemon=True).start()
reader = await_replica("n3")
count, deadline = 0, time.monotonic() + 60
while time.monotonic() < deadline:
    end = first_offset(reader, "next")
    wanted = end if CONTROL else end + random.randint(1, 40)
    offset, count = first_offset(reader, wanted), count + 1
    if offset > wanted:
        print(f"BUG: subscription {count} asked for offset {wanted}, and began at {offset}")
        break
else:
    print(f"The bug did not show in {count} subscriptions.")
