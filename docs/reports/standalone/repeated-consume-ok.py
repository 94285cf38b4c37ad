"""A basic.consume is answered twice if the quorum queue's leader is removed meanwhile.

Start it with run.sh. With --control, no member is removed.
"""

import contextlib
import os
import subprocess
import sys
import threading
import time
from pathlib import Path

import pika  # type: ignore[import]

QUEUE = f"consumed-{time.time_ns()}"


def subscribe_in_a_loop() -> None:
    while True:
        with contextlib.suppress(pika.exceptions.AMQPError):
            channel = pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()
            while True:
                channel.basic_cancel(channel.basic_consume(QUEUE, lambda *_: None))


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as setup:
    setup.channel().queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
for _ in range(8):
    threading.Thread(target=subscribe_in_a_loop, daemon=True).start()
for node in ["n1", "n2", "n3"] * 3:
    for command in () if "--control" in sys.argv else ("delete_member", "add_member"):
        subprocess.run(["on", "n1", f"rabbitmq-queues -q {command} {QUEUE} rabbit@{node}"], check=False)
    time.sleep(1)
# pika ignores the second answer, but the channel crashes when it has sent it.
if crashes := Path(os.environ["OUT"], "log/rabbit@n1.log").read_text().count("exception exit: {{key_exists,"):
    print(f"BUG: {crashes} channels crashed after a second basic.consume-ok")
    sys.exit(1)
print("The bug did not show.")
