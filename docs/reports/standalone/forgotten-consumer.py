"""A consumer is neither cancelled nor served after its quorum queue is deleted and declared again at once.

Start it with run.sh. With --control, a second passes before the queue is declared again.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

NODES = ["n1", "n2", "n3"]
ROUNDS = 10 if "--control" in sys.argv else 60


class Consumer:
    def __init__(self, node: str, queue: str) -> None:
        self.connection = pika.BlockingConnection(pika.ConnectionParameters(node))
        self.channel = self.connection.channel()
        self.received = 0
        self.channel.basic_consume(queue, self.receive, auto_ack=True)

    def receive(self, *delivery: Any) -> None:
        self.received += 1

    def is_forgotten(self, seconds: float) -> bool:
        try:
            self.connection.sleep(seconds)
        except pika.exceptions.AMQPError:
            return False
        return bool(self.channel.consumer_tags) and self.received == 0


operators = [pika.BlockingConnection(pika.ConnectionParameters(node)).channel() for node in NODES]
for number in range(ROUNDS):
    name = f"forgotten-{time.time_ns()}"
    operators[0].queue_declare(name, durable=True, arguments={"x-queue-type": "quorum"})
    consumers = [Consumer(node, name) for node in NODES]
    operators[2].queue_delete(name)
    if "--control" in sys.argv:
        time.sleep(1)
    operators[0].queue_declare(name, durable=True, arguments={"x-queue-type": "quorum"})
    time.sleep(0.1)
    for _ in range(30):
        operators[1].basic_publish("", name, b"message")
    if any(each.is_forgotten(0.1) and each.is_forgotten(5) for each in consumers):
        print(f"BUG: in round {number + 1}, a consumer was not cancelled, and received none of 30 messages")
        sys.exit(1)
    for each in consumers:
        if each.connection.is_open:
            each.connection.close()
    operators[0].queue_delete(name)
print("The bug did not show.")
