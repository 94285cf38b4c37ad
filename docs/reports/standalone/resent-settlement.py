"""After a leader change, a channel sends an ack again, which removes another message of a consumer with the same tag.

Start it with run.sh. With --partition, a late ack does the same after a lost connection between nodes.
With --control, the second subscription has another tag.
"""

import subprocess
import sys
import threading
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"resent-{time.time_ns()}"


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def receive(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    received.append(body.decode())


def crash_leader() -> None:
    on("n1", "kill -9 $(cat n1.pid)")
    on("n3", "nft add element ip faults rejected { n1 } && nft flush set ip faults dropped")


def subscribe_again() -> None:
    consumer.basic_consume(QUEUE, receive, consumer_tag="other" if "--control" in sys.argv else "worker")


def ack_before_crash() -> None:
    publisher.basic_publish("", QUEUE, b"B")
    consumer.connection.sleep(1)
    consumer.basic_cancel("worker")
    # The leader applies the ack of A and the subscription, but its answers are lost.
    on("n3", "nft add element ip faults dropped { n1 }")
    consumer.basic_ack(1)
    consumer.connection.sleep(0.1)
    threading.Timer(1, crash_leader).start()
    subscribe_again()
    consumer.connection.sleep(15)


def ack_after_partition() -> None:
    # The leader requeues A when it loses the connection, and delivers it again when that is back.
    on("n1", "rabbitmqctl eval 'erlang:disconnect_node(rabbit@n3).'")
    consumer.connection.sleep(20)
    if len(received) == 2:
        consumer.basic_ack(2)
    consumer.basic_cancel("worker")
    subscribe_again()
    publisher.basic_publish("", QUEUE, b"B")
    consumer.connection.sleep(2)
    consumer.basic_ack(1)
    consumer.connection.sleep(2)


publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
received: list[str] = []
consumer = connect("n3")
consumer.basic_qos(prefetch_count=1)
consumer.basic_consume(QUEUE, receive, consumer_tag="worker")
publisher.basic_publish("", QUEUE, b"A")
consumer.connection.sleep(1)
if "--partition" in sys.argv:
    ack_after_partition()
else:
    ack_before_crash()
consumer.connection.close()
time.sleep(2)
left = connect("n2").basic_get(QUEUE, auto_ack=True)[2]
print("received", *received, "and acked only A; the queue then had", left)
if left is None:
    print("BUG: B is lost, although nobody has acked it")
    sys.exit(1)
print("The bug did not show.")
