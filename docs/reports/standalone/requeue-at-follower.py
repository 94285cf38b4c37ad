"""A member of a quorum queue with a delivery limit crashes if a requeue reaches it after it has given up leading.

Start it with run.sh. With --control, the queue has no delivery limit.
"""

import contextlib
import os
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

import pika  # type: ignore[import]

QUEUES = [f"requeued-{number}-{time.time_ns()}" for number in range(9)]
ARGUMENTS: dict[str, Any] = {"x-queue-type": "quorum"}
if "--control" not in sys.argv:
    ARGUMENTS["x-delivery-limit"] = 1_000_000


def requeue_in_a_loop(queue: str) -> None:
    while True:
        with contextlib.suppress(pika.exceptions.AMQPError):
            channel = pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()
            for delivery, _, _ in channel.consume(queue):
                time.sleep(0.01)
                channel.basic_nack(delivery.delivery_tag, requeue=True)


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    setup = connection.channel()
    setup.confirm_delivery()
    for name in QUEUES:
        setup.queue_declare(name, durable=True, arguments=ARGUMENTS)
        for _ in range(20):
            setup.basic_publish("", name, b"message")
        threading.Thread(target=requeue_in_a_loop, args=[name], daemon=True).start()
time.sleep(1)
# n1 leads all queues, and so hands over six of them.
subprocess.run(["on", "n1", "rabbitmq-queues -q rebalance quorum"], check=False)
time.sleep(3)
logs = "".join(path.read_text() for path in Path(os.environ["OUT"], "log").glob("*.log"))
if "rabbit_fifo:handle_aux(" in logs:
    print("BUG: a member crashed in rabbit_fifo:handle_aux")
    sys.exit(1)
print("The bug did not show.")
