"""tx.commit succeeds although a full quorum queue has rejected the message.

Start it with run.sh. With --control, the queue is a classic queue. With --down, the queue has no limit, and the node
of its only member is stopped instead.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

KIND = "classic" if "--control" in sys.argv else "quorum"
QUEUE = f"full-{KIND}"
IS_DOWN = "--down" in sys.argv
ARGUMENTS: dict[str, object] = {"x-queue-type": KIND}
if not IS_DOWN:
    ARGUMENTS |= {"x-max-length": 3, "x-overflow": "reject-publish"}
elif KIND == "quorum":
    ARGUMENTS["x-quorum-initial-group-size"] = 1

with pika.BlockingConnection(pika.ConnectionParameters("n2")) as setup:
    setup.channel().queue_declare(QUEUE, durable=True, arguments=ARGUMENTS)
if IS_DOWN:
    subprocess.run(["on", "n2", "rabbitmqctl -q stop_app"], check=True)
connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))
channel = connection.channel()
channel.tx_select()
committed = 0
try:
    for _ in range(10):
        channel.basic_publish("", QUEUE, b"message", pika.BasicProperties(delivery_mode=2), mandatory=True)
        channel.tx_commit()
        committed += 1
        time.sleep(0.2)
except pika.exceptions.ChannelClosedByBroker as error:
    print(f"Commit {committed + 1} failed: {error}")
if IS_DOWN:
    subprocess.run(["on", "n2", "rabbitmqctl -q start_app >/dev/null"], check=True)
    time.sleep(5)

reader = connection.channel()
stored = 0
while reader.basic_get(QUEUE, auto_ack=True)[0]:
    stored += 1
if stored < committed:
    print(f"BUG: {committed} messages were committed, and the queue had {stored}")
    sys.exit(1)
print(f"The bug did not show: {committed} messages were committed, and the queue had {stored}.")
