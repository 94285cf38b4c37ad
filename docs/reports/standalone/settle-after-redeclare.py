"""Settling a delivery of a deleted queue affects a message of the new queue that has its name.

Start it with run.sh. With --control, the old delivery is not settled.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

operator = pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()
operator.confirm_delivery()


def deliveries(queue_type: str, settlement: str) -> list[bytes]:
    """Settles only the old queue's delivery, closes the consumer, and returns all that was delivered."""
    name = f"redeclared-{time.time_ns()}"
    connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))
    channel = connection.channel()
    received: list[bytes] = []

    def receive(*delivery: Any) -> None:
        received.append(delivery[-1])

    for body in (b"old", b"new"):
        operator.queue_delete(name)
        connection.sleep(2)
        # 3.13 does not always cancel the consumer of a deleted queue; see forgotten-consumer.md.
        for tag in channel.consumer_tags:
            channel.basic_cancel(tag)
        operator.queue_declare(name, durable=True, arguments={"x-queue-type": queue_type})
        operator.basic_publish("", name, body)
        channel.basic_consume(name, receive, consumer_tag="worker")
        connection.sleep(1)
    if "--control" not in sys.argv:
        getattr(channel, settlement)(delivery_tag=1)
    connection.sleep(1)
    connection.close()
    time.sleep(1)
    while (body := operator.basic_get(name, auto_ack=True)[2]) is not None:
        received.append(body)
    return received


has_shown = False
for kind in ("quorum", "classic"):
    for method in ("basic_ack", "basic_reject"):
        # The new message is delivered once, and once more after its consumer has closed.
        count = deliveries(kind, method).count(b"new")
        if count != 2:
            has_shown = True
            effect = "lost without an ack" if count < 2 else "delivered again while its consumer held it"
            print(f"BUG: after {method} of the old delivery, the new message of a {kind} queue was {effect}")
if not has_shown:
    print("The bug did not show.")
sys.exit(1 if has_shown else 0)
