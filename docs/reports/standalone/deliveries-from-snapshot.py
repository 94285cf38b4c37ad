"""A replica that installs a snapshot closes the connection of a consumer that has reused its tag since.

Start it with run.sh. With --control, the consumer takes a new tag.

With --get, the replica instead requeues a message that a client on its node holds from basic.get. With --control as
well, that client is on another node.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"snapshot-{time.time_ns()}"
CONTROL = "--control" in sys.argv


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def replica(action: str) -> None:
    """Stopping n2's replica stands for any cause of lag, such as a slow link."""
    on("n2", f"rabbitmqctl eval \"ok = ra:{action}(quorum_queues, {{'%2F_{QUEUE}', node()}}).\"")


def compact_log() -> None:
    """Makes the leader take a snapshot that n2's stopped replica needs."""
    for _ in range(10):
        publisher.queue_purge(QUEUE)
    on("n1", "rabbitmq-queues -q force_checkpoint")
    time.sleep(2)


def reuse_tag() -> None:
    received: list[int] = []
    consumer = connect("n2")

    def subscribe(tag: str) -> None:
        consumer.basic_consume(QUEUE, lambda _, method, *_rest: received.append(method.delivery_tag), consumer_tag=tag)

    consumer.basic_qos(prefetch_count=1)
    subscribe("worker")
    for _ in range(2):
        publisher.basic_publish("", QUEUE, b"message")
    consumer.connection.sleep(1)
    consumer.basic_ack(received[-1])
    consumer.connection.sleep(1)

    # The snapshot has the consumer with its second delivery.
    replica("stop_server")
    compact_log()
    consumer.basic_cancel("worker")
    consumer.basic_ack(received[-1])
    time.sleep(1)
    subscribe("other" if CONTROL else "worker")
    replica("restart_server")
    try:
        consumer.connection.sleep(5)
    except pika.exceptions.ConnectionClosedByBroker as error:
        print("BUG: the broker closed the connection:", error)
        sys.exit(1)
    if len(received) > 2:
        print("BUG: an acked message was delivered again")
        sys.exit(1)


def hold_get() -> None:
    publisher.basic_publish("", QUEUE, b"message")
    getter = connect("n3" if CONTROL else "n2")
    held = getter.basic_get(QUEUE)[0]

    # The snapshot has the getter with its message.
    replica("stop_server")
    compact_log()
    replica("restart_server")
    other = connect("n1")
    duplicate = next(other.consume(QUEUE, inactivity_timeout=20))[0]
    if duplicate:
        print(f"BUG: a consumer received the message that the getter holds (redelivered={duplicate.redelivered})")

    getter.basic_ack(held.delivery_tag)
    getter.connection.sleep(5)
    other.connection.close()
    if next(getter.consume(QUEUE, inactivity_timeout=5))[0]:
        print("BUG: the message is still in the queue after the getter's ack")
        sys.exit(1)
    if duplicate:
        sys.exit(1)


publisher = connect("n1")
publisher.confirm_delivery()
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
if "--get" in sys.argv:
    hold_get()
else:
    reuse_tag()
print("The bug did not show.")
