"""A full quorum queue goes on rejecting a channel's publishes after its length limit is removed.

Start it with run.sh, on RabbitMQ 3.13. With --control, the limit is raised instead.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"removed-limit-{time.time_ns()}"


def ctl(command: str) -> None:
    subprocess.run(["on", "n1", f"rabbitmqctl -q {command}"], check=True)
    time.sleep(2)


def limit(length: int) -> None:
    ctl(f"""set_policy {QUEUE} {QUEUE} '{{"max-length":{length},"overflow":"reject-publish"}}'""")


def is_confirmed() -> bool:
    try:
        channel.basic_publish("", QUEUE, b"message")
    except pika.exceptions.NackError:
        return False
    return True


channel = pika.BlockingConnection(pika.ConnectionParameters("n1")).channel()
channel.confirm_delivery()
channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
limit(2)
assert not all(is_confirmed() for _ in range(10)), "the queue must become full"
if "--control" in sys.argv:
    limit(1000)
else:
    ctl(f"clear_policy {QUEUE}")
channel.queue_purge(QUEUE)
time.sleep(2)
if not is_confirmed():
    print("BUG: an empty queue without a limit nacks the publish")
    sys.exit(1)
print("The bug did not show.")
