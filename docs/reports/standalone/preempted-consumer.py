"""A single active consumer that dies while it is being preempted is activated again later.

Start it with run.sh. With --control, all consumers have the same priority.
"""

import multiprocessing
import sys
import time
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
QUEUE = "preempted"


def connect() -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()


def consume(priority: int, received: Any) -> None:
    """Never acks."""
    channel = connect()
    channel.basic_qos(prefetch_count=10)
    channel.basic_consume(QUEUE, lambda *_: received.set(), arguments={"x-priority": 1 if CONTROL else priority})
    channel.start_consuming()


def start_consumer(priority: int) -> tuple[multiprocessing.Process, Any]:
    received = multiprocessing.Event()
    process = multiprocessing.Process(target=consume, args=(priority, received), daemon=True)
    process.start()
    time.sleep(2)
    return process, received


if __name__ == "__main__":
    setup = connect()
    setup.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum", "x-single-active-consumer": True})
    setup.confirm_delivery()
    setup.basic_publish("", QUEUE, b"message")
    first, has_message = start_consumer(priority=1)
    assert has_message.wait(10)
    second, _ = start_consumer(priority=2)
    for consumer in (first, second):
        consumer.kill()
        time.sleep(2)
    _, has_message = start_consumer(priority=2)
    if not has_message.wait(30):
        print("BUG: the only consumer has not received the queue's message in 30 s")
        sys.exit(1)
    print("The bug did not show.")
