"""A classic queue with reject-publish drops confirmed messages when it restarts above its limit.

Start it with run.sh. With --control, the consumer disconnects instead, which also requeues its messages.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"full-{time.time_ns()}"
NODE = pika.ConnectionParameters("n1", heartbeat=0)

channel = pika.BlockingConnection(NODE).channel()
channel.confirm_delivery()
limits = {"x-queue-type": "classic", "x-max-length": 2, "x-overflow": "reject-publish"}
channel.queue_declare(QUEUE, durable=True, arguments=limits)
for body in "ABCDE":
    channel.basic_publish("", QUEUE, body, pika.BasicProperties(delivery_mode=2))
    # Unacked messages do not count towards the limit.
    if body in "ABC":
        channel.basic_get(QUEUE)
if "--control" in sys.argv:
    channel.connection.close()
else:
    subprocess.run(["on", "n1", "rabbitmqctl -q stop_app && rabbitmqctl -q start_app"], check=True)
time.sleep(2)
channel = pika.BlockingConnection(NODE).channel()
left = b"".join(channel.basic_get(QUEUE, auto_ack=True)[2] or b"" for _ in range(5)).decode()
print("ABCDE were confirmed, and none was acked; the queue then had", left)
if sorted(left) != list("ABCDE"):
    print("BUG: confirmed messages are lost")
    sys.exit(1)
print("The bug did not show.")
