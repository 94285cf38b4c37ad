"""A quorum queue with one or two members stays down after its leader's node leaves maintenance mode.

Start it with run.sh. With --two, the queue has two members, and with --control three.
"""

import os
import signal
import subprocess
import sys
import time

import pika  # type: ignore[import]

MEMBERS = 3 if "--control" in sys.argv else 2 if "--two" in sys.argv else 1
QUEUE = f"members-{MEMBERS}"


def give_up(*_: object) -> None:
    print("BUG: the queue has confirmed no publish 30 s after the end of maintenance", flush=True)
    os._exit(1)  # Closing the connection would wait for the queue too.


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": MEMBERS}
    connection.channel().queue_declare(QUEUE, durable=True, arguments=arguments)
subprocess.run(["on", "n1", "rabbitmq-upgrade -q drain && sleep 3 && rabbitmq-upgrade -q revive"], check=True)

signal.signal(signal.SIGALRM, give_up)
signal.alarm(30)
while True:
    try:
        with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.basic_publish("", QUEUE, b"message")
        print("The bug did not show.")
        sys.exit(0)
    except pika.exceptions.NackError:
        time.sleep(1)
