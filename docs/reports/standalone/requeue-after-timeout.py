"""A consumer starves if its message times out during a partition, and it then requeues it.

Start it with run.sh. With --control, the consumer acks the message instead.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"timeout-{time.time_ns()}"
TIMEOUT_SECONDS = 20


def nft(command: str) -> None:
    subprocess.run(["on", "n3", f"nft {command}"], check=True)


publisher = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
arguments = {"x-queue-type": "quorum", "x-consumer-timeout": TIMEOUT_SECONDS * 1000}
publisher.queue_declare(QUEUE, durable=True, arguments=arguments)
publisher.confirm_delivery()
publisher.basic_publish("", QUEUE, b"first")

tags: list[int] = []
consumer = pika.BlockingConnection(pika.ConnectionParameters("n3", heartbeat=0)).channel()
consumer.basic_qos(prefetch_count=1)
consumer.basic_consume(QUEUE, lambda *delivery: tags.append(delivery[1].delivery_tag))
consumer.connection.sleep(5)
if len(tags) != 1:
    sys.exit("the first message did not arrive")

nft("add element ip faults rejected { 192.0.2.1, 192.0.2.2 }")
consumer.connection.sleep(TIMEOUT_SECONDS + 5)
nft("flush set ip faults rejected")
consumer.connection.sleep(20)
if not consumer.consumer_tags:
    print("The bug did not show: the consumer was cancelled.")
    sys.exit(0)

if "--control" in sys.argv:
    consumer.basic_ack(tags[0])
else:
    consumer.basic_nack(tags[0], requeue=True)
publisher.basic_publish("", QUEUE, b"second")
consumer.connection.sleep(15)
subprocess.run(["on", "n1", "rabbitmqctl -q list_consumers activity_status"], check=True)
ready = publisher.queue_declare(QUEUE, passive=True).method.message_count
print("deliveries:", len(tags), "ready:", ready, "subscriptions:", consumer.consumer_tags)
if consumer.consumer_tags and len(tags) == 1 and ready > 0:
    print("BUG: the consumer was not cancelled, and receives none of the ready messages")
    sys.exit(1)
print("The bug did not show.")
