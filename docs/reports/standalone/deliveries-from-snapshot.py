"""A replica that installs a snapshot closes the connection of a consumer that has reused its tag since.

Start it with run.sh. With --control, the consumer takes a new tag.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"snapshot-{time.time_ns()}"


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def replica(action: str) -> None:
    """Stopping n2's replica stands for any cause of lag, such as a slow link."""
    on("n2", f"rabbitmqctl eval \"ok = ra:{action}(quorum_queues, {{'%2F_{QUEUE}', node()}}).\"")


def subscribe(tag: str) -> None:
    consumer.basic_consume(QUEUE, lambda _channel, method, *_: received.append(method.delivery_tag), consumer_tag=tag)


publisher = connect("n1")
publisher.confirm_delivery()
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
received: list[int] = []
consumer = connect("n2")
consumer.basic_qos(prefetch_count=1)
subscribe("worker")
for _ in range(2):
    publisher.basic_publish("", QUEUE, b"message")
consumer.connection.sleep(1)
consumer.basic_ack(received[-1])
consumer.connection.sleep(1)

# The snapshot has the consumer with its second delivery.
replica("stop_server")
for _ in range(10):
    publisher.queue_purge(QUEUE)
on("n1", "rabbitmq-queues -q force_checkpoint")
time.sleep(2)
consumer.basic_cancel("worker")
consumer.basic_ack(received[-1])
time.sleep(1)
subscribe("other" if "--control" in sys.argv else "worker")
replica("restart_server")
try:
    consumer.connection.sleep(5)
except pika.exceptions.ConnectionClosedByBroker as error:
    print("BUG: the broker closed the connection:", error)
    sys.exit(1)
if len(received) > 2:
    print("BUG: an acked message was delivered again")
    sys.exit(1)
print("The bug did not show.")
