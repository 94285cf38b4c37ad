"""A publisher gets no confirms after its channel has missed the delete of a quorum queue.

Start it with run.sh. With --control, the network drops nothing.
"""

import subprocess
import sys
import threading
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"missed-{time.time_ns()}"


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def declare() -> None:
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}
    operator.queue_declare(QUEUE, durable=True, arguments=arguments)


def is_answered(channel: Any) -> bool:
    """pika waits for a confirm without a timeout, so another thread publishes."""
    thread = threading.Thread(target=channel.basic_publish, args=("", QUEUE, b"message"), daemon=True)
    thread.start()
    thread.join(60)
    return not thread.is_alive()


operator, publisher = connect("n1"), connect("n2")
declare()
time.sleep(2)
assert all(is_answered(publisher) for _ in range(3))
if "--control" not in sys.argv:
    on("n2", "nft add element ip faults dropped { n1 }")
# With Mnesia, the delete is answered only when n1 has lost its connection to n2.
delete = threading.Thread(target=operator.queue_delete, args=(QUEUE,))
delete.start()
time.sleep(3)
if "--control" not in sys.argv:
    on("n1", "nft add element ip faults rejected { n2 }")
    on("n2", "nft add element ip faults rejected { n1 } && nft flush set ip faults dropped && sleep 5")
    on("n1 n2", "nft flush set ip faults rejected")
delete.join()
time.sleep(10)
declare()
time.sleep(5)
assert is_answered(connect("n2"))
if not is_answered(publisher):
    print("BUG: a new channel got a confirm, but the old one got neither an ack nor a nack in 60 s")
    sys.exit(1)
print("The bug did not show.")
