"""A channel that fetches missed deliveries from a quorum queue delivers them in reverse order.

Start it with run.sh. With --control, the network drops nothing, so no delivery is missed. With --starve, the
missed deliveries fill the prefetch, so the channel never fetches them.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"reversed-{time.time_ns()}"


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def receive(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    received.append(int(body))
    channel.basic_ack(method.delivery_tag)


publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum", "x-quorum-initial-group-size": 1})
received: list[int] = []
consumer = connect("n2")
consumer.basic_qos(prefetch_count=4 if "--starve" in sys.argv else 10)
consumer.basic_consume(QUEUE, receive)
publisher.basic_publish("", QUEUE, b"1")
consumer.connection.sleep(1)

if "--control" not in sys.argv:
    on("n2", "nft add element ip faults dropped { n1 }")
for number in range(2, 6):
    publisher.basic_publish("", QUEUE, str(number).encode())
# Ra saves its applied index every few seconds. After a restart, it repeats the deliveries beyond that index.
time.sleep(11)
# As when a host crashes, its kernel must not send the deliveries again.
on("n1", "kill -9 $(cat n1.pid) && nft add element ip faults rejected { n2 } && sleep 5")
on("n1 n2", "nft flush set ip faults rejected && nft flush set ip faults dropped")
on("n1", "rabbitmq-server >log/n1.out 2>&1 & sleep 1; until grep -q 'completed with' log/n1.out; do sleep 0.5; done")

connect("n1").basic_publish("", QUEUE, b"6")
consumer.connection.sleep(10)
print("received", *received)
if received == [1]:
    print("BUG: the consumer has acked all that it received, and gets nothing more")
    sys.exit(1)
assert sorted(received) == [1, 2, 3, 4, 5, 6], "every message must arrive once"
if received != sorted(received):
    print("BUG: the first deliveries of one publisher's messages are out of order")
    sys.exit(1)
print("The bug did not show.")
