"""basic.cancel crashes its channel while a quorum queue is unavailable.

Start it with run.sh. With --control, the queue is classic.
With --purge or --consume, the channel makes that request instead of the cancel.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"cancel-{time.time_ns()}"
QUORUM = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}

with pika.BlockingConnection(pika.ConnectionParameters("n2")) as setup:
    setup.channel().queue_declare(QUEUE, durable=True, arguments={} if "--control" in sys.argv else QUORUM)
channel = pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()
tag = None if {"--purge", "--consume"} & set(sys.argv) else channel.basic_consume(QUEUE, lambda *delivery: None)
subprocess.run(["on", "n2", "rabbitmqctl -q stop_app"], check=True)
try:
    if tag:
        channel.basic_cancel(tag)
    elif "--purge" in sys.argv:
        channel.queue_purge(QUEUE)
    else:
        channel.basic_consume(QUEUE, lambda *delivery: None)
        channel.basic_qos()
except (pika.exceptions.ConnectionClosedByBroker, pika.exceptions.ChannelClosedByBroker) as error:
    # After a crash, the reply gives no reason.
    if error.reply_text == "INTERNAL_ERROR":
        print(f"BUG: the broker closed the connection with {error}")
        sys.exit(1)
    print(f"The broker refused the request with {error}")
finally:
    subprocess.run(["on", "n2", "rabbitmqctl -q start_app >/dev/null"], check=True)
print("The bug did not show.")
