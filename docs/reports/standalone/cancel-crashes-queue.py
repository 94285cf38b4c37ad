"""A classic queue crashes if a message that has overtaken its backlog is requeued.

Start it with run.sh. With --control, the first consumer closes its channel instead of cancelling.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"backlog-{time.time_ns()}"
connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))
publisher, first, second, third = (connection.channel() for _ in range(4))
publisher.confirm_delivery()
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "classic", "x-single-active-consumer": True})
cancels: list[Any] = []
received: list[int] = []


def publish(number: int) -> None:
    publisher.basic_publish("", QUEUE, str(number).encode() * 100, pika.BasicProperties(delivery_mode=2))


def acknowledge(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    received.append(int(body[:1]))
    channel.basic_ack(method.delivery_tag)


first.basic_qos(prefetch_count=1)
second.basic_qos(prefetch_count=1)
tag = first.basic_consume(QUEUE, lambda *delivery: None)
second.basic_consume(QUEUE, lambda *delivery: None)
# At this low rate, the queue keeps most of its backlog only on disk.
for number in range(1, 9):
    publish(number)
connection.sleep(1)
if "--control" in sys.argv:
    first.close()
else:
    first.basic_cancel(tag)
publish(9)
connection.sleep(1)
second.close()
if first.is_open:
    first.close()

third.add_on_cancel_callback(cancels.append)
third.basic_qos(prefetch_count=1)
third.basic_consume(QUEUE, acknowledge)
connection.sleep(5)
print("received", *received)
print("BUG: the queue has crashed, and cancelled its consumer" if cancels else "The bug did not show.")
sys.exit(1 if cancels else 0)
