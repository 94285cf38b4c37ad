"""A channel crashes in rabbit_channel:handle_info after a crash in ra_server_proc:start_link, a lost client connection and the death of a member of the stream coordinator.

Start it with run.sh. With --control, it leaves out the step "Kill a member of the stream coordinator on n1".
"""

import itertools
import re
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
sent: list[bytes] = []
confirmed: set[bytes] = set()
received: set[bytes] = set()
numbers = itertools.count()
stopping = threading.Event()


def on(hosts: str, command: str) -> None:
    print(time.strftime("%T"), f"{hosts}: {command}")
    subprocess.run(["on", hosts, command], check=True, stdout=subprocess.DEVNULL)


def holds(node: str, expression: str) -> bool:
    command = ["on", node, f"rabbitmqctl eval '{expression}.'"]
    return b"true" in subprocess.run(command, capture_output=True, check=False).stdout.splitlines()


def failpoint(node: str, arguments: str) -> None:
    on(node, "rabbitmqctl eval " + shlex.quote(f"stoat_failpoint:start({arguments})."))


def was_called(label: str) -> bool:
    return any(f"{label} holds" in log.read_text(errors="replace") for log in Path("log").glob("rabbit@*.log"))


def within(seconds: float, condition: Callable[[], object], pause: float = 0.05) -> bool:
    deadline = time.monotonic() + seconds
    while not (is_met := bool(condition())) and time.monotonic() < deadline:
        time.sleep(pause)
    return is_met


def await_publishes(count: int, at_most: float) -> None:
    total = len(sent) + count
    within(at_most, lambda: len(sent) >= total)


def start(work: Callable[..., None], queue: str, node: str, name: str = "", **options: Any) -> None:
    """Runs a client on its own connection. It reconnects after any error."""
    name = name or f"{queue}: client {next(numbers)} ({work.__name__}, {node})"

    def run() -> None:
        while True:
            try:
                with pika.BlockingConnection(pika.ConnectionParameters(node)) as connection:
                    work(connection.channel(), queue, name, **options)
            except Exception as error:  # noqa: BLE001 (not all of pika's errors are an AMQPError)
                print(time.strftime("%T"), name, repr(error))
                time.sleep(1)

    threading.Thread(target=run, daemon=True).start()


def publish(channel: Any, queue: str, name: str, interval: float, size: int, **more: int) -> None:
    """Publishes at a steady rate, without waiting for confirms."""
    pending: dict[int, bytes] = {}

    def settle(frame: Any) -> None:
        last, multiple = frame.method.delivery_tag, frame.method.multiple
        bodies = [pending.pop(tag) for tag in list(pending) if tag == last or multiple and tag < last]
        if isinstance(frame.method, pika.spec.Basic.Ack):
            confirmed.update(bodies)

    channel._impl.confirm_delivery(settle)  # BlockingChannel's own would wait for each confirm
    for tag in itertools.count(1):
        if not stopping.is_set():
            pending[tag] = body = f"{name} message {len(sent)}".encode()
            sent.append(body)
            channel.basic_publish("", queue, body.ljust(size), pika.BasicProperties(delivery_mode=2))
        channel.connection.sleep(interval)


def consume(channel: Any, queue: str, name: str, prefetch: int, hold: float, **more: Any) -> None:
    """Settles each message after `hold` seconds."""

    def take(_: Any, method: Any, properties: Any, body: bytes) -> None:
        received.add(body.rstrip())
        delay = 0 if stopping.is_set() else hold
        channel.connection.call_later(delay, lambda: channel.basic_ack(method.delivery_tag))

    channel.basic_qos(prefetch_count=prefetch)
    channel.basic_consume(queue, take, consumer_tag=name, arguments=more.get("arguments"))
    channel.start_consuming()


def find_crashes(patterns: list[str], seconds: float) -> str:
    def is_logged() -> bool:
        logs = "".join(log.read_text(errors="replace") for log in Path("log").glob("rabbit@*.log"))
        # All lines of an entry begin with the same time.
        entries = ["".join(lines) for _, lines in itertools.groupby(logs.splitlines(), lambda line: line[:23])]
        return any(all(re.search(pattern, entry) for pattern in patterns) for entry in entries)

    return "a node has logged this crash" if within(seconds, is_logged, pause=1) else ""


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    connection.channel().queue_declare("stream1", durable=True, arguments={"x-queue-type": "stream"})
for queue, node in itertools.product(["stream1"], ["n1"]):
    start(publish, queue, node, interval=0.1, size=544)
    start(consume, queue, node, prefetch=100, hold=0.08, arguments={"x-stream-offset": "first"})
assert within(60, lambda: confirmed), "no publish is confirmed"
await_publishes(20, at_most=4)
# On n1, kill the next caller of ra_server_proc:start_link/1.
failpoint("n1", "{ra_server_proc, start_link, ['_']}, crash, #{timeout => 180000, hold => 30000, repeat => 0, fatal => true, label => \"Failpoint 0\"}")
await_publishes(10, at_most=2)
# Kill a member of the stream coordinator on n1.
on("n1", "rabbitmqctl eval 'exit(whereis(rabbit_stream_coordinator), kill).'")
assert within(60, lambda: was_called("Failpoint 0")), "no such call came"
await_publishes(10, at_most=2)
# Reset the client connections of n1.
on("client", "nft add element ip faults rejected { n1 }")
await_publishes(11, at_most=2)
on("client", "nft flush set ip faults rejected")
await_publishes(70, at_most=11)
if not CONTROL:
    # Kill a member of the stream coordinator on n1.
    on("n1", "rabbitmqctl eval 'exit(whereis(rabbit_stream_coordinator), kill).'")
bug = find_crashes(["rabbit_channel[:,]handle_info\\b", "function[_ ]clause"], 18)
print(f"BUG: {bug}" if bug else f"The bug did not show in {len(confirmed)} messages.")
