"""A consumer is never cancelled if it subscribes while a deleted quorum queue waits for a slow disk.

Start it with run.sh. With --control, it subscribes before the delete.
"""

import subprocess
import sys
import threading
import time

import pika  # type: ignore[import]

QUEUE = f"late-{time.time_ns()}"
NODE = pika.ConnectionParameters("n1", heartbeat=0)
IS_CONTROL = "--control" in sys.argv


def declare() -> None:
    operator.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})


def subscribe() -> None:
    consumer.basic_consume(QUEUE, lambda *delivery: received.append(delivery[3]), auto_ack=True)


# With several schedulers, the stalled member tends to stop before it has acked the subscription.
one_scheduler = "erlang:system_flag(schedulers_online, 1)."
subprocess.run(["on", "n1 n2 n3", f'rabbitmqctl -q eval "{one_scheduler}"'], check=True)
received: list[bytes] = []
operator = pika.BlockingConnection(NODE).channel()
consumer = pika.BlockingConnection(NODE).channel()
declare()
if IS_CONTROL:
    subscribe()
pause = "sys:suspend(ra_log_wal), timer:apply_after(4000, sys, resume, [ra_log_wal])."
subprocess.run(["on", "n2", f'rabbitmqctl -q eval "{pause}"'], check=True)
delete = threading.Thread(target=operator.queue_delete, args=[QUEUE])
delete.start()
consumer.connection.sleep(1)
if not IS_CONTROL:
    subscribe()
delete.join()
declare()
operator.basic_publish("", QUEUE, b"message")
consumer.connection.sleep(20)
print("subscriptions:", consumer.consumer_tags, "received:", received)
if consumer.consumer_tags and not received:
    print("BUG: the consumer was not cancelled, and receives nothing from the new queue")
    sys.exit(1)
print("The bug did not show.")
