"""A single active consumer that subscribes again under its tag gets a message twice, or none at all.

Start it with run.sh. With --control, there is no second consumer, so the first never has to wait.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))


class Queue:
    """A new queue whose active consumer holds A and B, while a second consumer waits."""

    def __init__(self) -> None:
        self.name = f"resubscribed-{time.time_ns()}"
        self.received: list[str] = []
        self.first, self.second = connection.channel(), connection.channel()
        arguments = {"x-queue-type": "quorum", "x-single-active-consumer": True}
        self.first.queue_declare(self.name, durable=True, arguments=arguments)
        self.first.basic_qos(prefetch_count=2)
        self.first.basic_consume(self.name, self.note, consumer_tag="tag")
        if not CONTROL:
            self.second.basic_consume(self.name, self.note, consumer_tag="standby")
        self.publish("A", "B")

    def note(self, _channel: Any, method: Any, _properties: Any, body: bytes) -> None:
        self.received.append(body.decode() + (" (redelivered)" if method.redelivered else ""))

    def publish(self, *bodies: str) -> None:
        for body in bodies:
            self.second.basic_publish("", self.name, body)
        connection.sleep(0.5)

    def resubscribe(self) -> None:
        """pika has no public call for no-wait."""
        self.first._impl._send_method(pika.spec.Basic.Cancel(consumer_tag="tag", nowait=True))
        self.first._impl._send_method(pika.spec.Basic.Consume(queue=self.name, consumer_tag="tag", nowait=True))
        connection.sleep(0.5)


def repeats() -> bool:
    queue = Queue()
    queue.publish("C")
    # The ack makes the queue send C, which reaches the channel after the new subscription.
    queue.first._impl.basic_ack(2)
    queue.resubscribe()
    print("Received:", queue.received)
    return queue.received.count("A") > 1


def starves() -> bool:
    queue = Queue()
    queue.resubscribe()
    if not CONTROL:
        queue.second.basic_cancel("standby")
    queue.first.basic_ack(2, multiple=True)
    queue.publish("C")
    connection.sleep(10)
    print("Received:", queue.received)
    return "C" not in queue.received


def loops() -> bool:
    queue = Queue()
    queue.resubscribe()
    queue.first.basic_cancel("tag")
    queue.first.basic_ack(2, multiple=True)
    if not CONTROL:
        queue.second.basic_cancel("standby")
    queue.second.basic_consume(queue.name, queue.note, consumer_tag="last")
    queue.publish("C")
    connection.sleep(10)
    print("Received:", queue.received)
    return not any(body.startswith("C") for body in queue.received)


found = []
if any(repeats() for _ in range(10)):
    found.append("the consumer received A twice, without the redelivered flag")
if starves():
    found.append("the only consumer has acked everything, and has not received C in 10 s")
if loops():
    found.append("the first consumer has cancelled twice, and the only remaining one has not received C in 10 s")
for text in found:
    print(f"BUG: {text}")
if found:
    sys.exit(1)
print("The bug did not show.")
