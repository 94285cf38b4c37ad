"""A recent consumer's ack is never sent again if all members of its quorum queue restart, so it starves.

Start it with run.sh. With --control, the consumer has been subscribed for 20 s when the members crash.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"unannounced-{time.time_ns()}"


def on(nodes: str, command: str) -> None:
    subprocess.run(["on", nodes, command], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def receive(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    received.append(body.decode())


publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
time.sleep(2)
on("n1", f"rabbitmq-queues -q delete_member {QUEUE} rabbit@n3")
for body in (b"A", b"B"):
    publisher.basic_publish("", QUEUE, body)
time.sleep(15)
received: list[str] = []
consumer = connect("n3")
consumer.basic_qos(prefetch_count=1)
consumer.basic_consume(QUEUE, receive)
consumer.connection.sleep(20 if "--control" in sys.argv else 0.3)
on("n1", "kill -9 $(cat n1.pid) $(cat n2.pid)")
consumer.basic_ack(1)
consumer.connection.sleep(1)
for node in ("n1", "n2"):
    on(node, f"rabbitmq-server >log/{node}.again 2>&1 &")
time.sleep(5)
on("n1 n2", "until rabbitmqctl -q await_startup 2>/dev/null; do sleep 1; done")
consumer.connection.sleep(40)
connect("n2").basic_publish("", QUEUE, b"C")
consumer.connection.sleep(2)
print("The queue confirms publishes again. The consumer acked A, and has received", *received)
if "B" not in received:
    print("BUG: the ack has not reached the queue 40 s after its restart")
    sys.exit(1)
print("The bug did not show.")
