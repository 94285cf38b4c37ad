"""A consumer is not cancelled if its quorum queue is deleted while it has no majority.

Start it with run.sh. With --control, both members are up during the delete.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"missed-{time.time_ns()}"
NODE = pika.ConnectionParameters("n1", heartbeat=0)


def declare(members: int) -> None:
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": members}
    operator.queue_declare(QUEUE, durable=True, arguments=arguments)


operator = pika.BlockingConnection(NODE).channel()
declare(members=1)
subprocess.run(["on", "n1", f"rabbitmq-queues -q add_member {QUEUE} rabbit@n2"], check=True)
time.sleep(10)
received: list[bytes] = []
consumer = pika.BlockingConnection(NODE).channel()
consumer.basic_consume(QUEUE, lambda *delivery: received.append(delivery[3]), auto_ack=True)
if "--control" not in sys.argv:
    subprocess.run(["on", "n2", "rabbitmqctl -q stop_app"], check=True)
operator.queue_delete(QUEUE)
consumer.connection.sleep(2)
declare(members=1)
operator.basic_publish("", QUEUE, b"message")
consumer.connection.sleep(20)
print("subscriptions:", consumer.consumer_tags, "received:", received)
if consumer.consumer_tags and not received:
    print("BUG: the consumer was not cancelled, and receives nothing from the new queue")
    sys.exit(1)
print("The bug did not show.")
