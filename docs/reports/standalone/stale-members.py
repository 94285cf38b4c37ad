"""A channel keeps the members of a deleted quorum queue, and cannot publish to its successor.

Start it with run.sh. With --control, the new queue has the same member as the old one.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"stale-members-{time.time_ns()}"


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node)).channel()
    channel.confirm_delivery()
    return channel


def declare(node: str) -> None:
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}
    connect(node).queue_declare(QUEUE, durable=True, arguments=arguments)


declare("n2")
channel = connect("n1")
channel.basic_get(QUEUE)
connect("n1").queue_delete(QUEUE)
declare("n2" if "--control" in sys.argv else "n3")
connect("n1").basic_publish("", QUEUE, b"from a new channel")

for _ in range(10):
    try:
        channel.basic_publish("", QUEUE, b"from the old channel")
        print("The bug did not show.")
        sys.exit(0)
    except pika.exceptions.NackError:
        time.sleep(1)
print("BUG: the old channel gets only nacks, while a new one can publish")
sys.exit(1)
