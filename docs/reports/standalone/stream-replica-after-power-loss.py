"""A stream replica does not start again if a power loss has left its files empty.

Start it with run.sh. With --control, the node is killed too, but its files stay intact.
"""

import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
COUNT = 500


def on(hosts: str, command: str) -> None:
    print(time.strftime("%T"), f"{hosts}: {command}")
    subprocess.run(["on", hosts, command], check=True, stdout=subprocess.DEVNULL)


def within(seconds: float, condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while not (is_met := condition()) and time.monotonic() < deadline:
        time.sleep(1)
    return is_met


def is_readable(node: str) -> bool:
    try:
        with pika.BlockingConnection(pika.ConnectionParameters(node)) as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=1)
            last = {"x-stream-offset": COUNT - 1}
            return next(channel.consume("stream1", arguments=last, inactivity_timeout=2))[0] is not None
    except pika.exceptions.AMQPError:
        return False


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    channel = connection.channel()
    arguments = {"x-queue-type": "stream", "x-stream-max-segment-size-bytes": 100_000}
    channel.queue_declare("stream1", durable=True, arguments=arguments)
    channel.confirm_delivery()
    for _ in range(COUNT):
        channel.basic_publish("", "stream1", bytes(500))
assert within(30, lambda: is_readable("n2") and is_readable("n3")), "the replicas did not catch up"

on("n1", "kill -KILL $(cat n1.pid)")
if not CONTROL:
    # Streams never call fsync, so a power loss can keep the files and lose their contents.
    for file in Path("data/rabbit@n1/stream").glob("*/*"):
        file.write_bytes(b"")
on("n1", "rabbitmq-server >>log/n1.out 2>&1 &")
boots = Path("log/n1.out").read_text
assert within(180, lambda: boots().count("completed with") == 2), "n1 did not boot"

if within(60, lambda: is_readable("n1")):
    print("The bug did not show: n1 serves the last message.")
else:
    print("BUG: n1 has no running replica 60 s after its boot")
