"""A stream consumer skips messages if its offset arrives on the replica while it subscribes.

Start it with run.sh. With --control, it does not suspend the consumer's channel.
"""

import itertools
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
positions: dict[str, int] = {}  # the offset that each reader of a stream expects next
offsets: set[tuple[str, int]] = set()  # those that any reader has received
skips: list[tuple[str, str, range]] = []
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
    nodes = options.pop("failover", [node])

    def run() -> None:
        nonlocal node
        while True:
            try:
                with pika.BlockingConnection(pika.ConnectionParameters(node)) as connection:
                    work(connection.channel(), queue, name, **options)
            except Exception as error:  # noqa: BLE001 (not all of pika's errors are an AMQPError)
                print(time.strftime("%T"), name, repr(error))
                if isinstance(error, pika.exceptions.AMQPConnectionError):
                    node = nodes[(nodes.index(node) + 1) % len(nodes)]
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


def read_stream(channel: Any, queue: str, name: str, prefetch: int) -> None:
    """Subscribes at the offset after the last one that it has received."""
    channel.basic_qos(prefetch_count=prefetch)
    for method, properties, _ in channel.consume(queue, arguments={"x-stream-offset": positions.setdefault(name, 0)}):
        offset = properties.headers["x-stream-offset"]
        if offset > positions[name]:
            skips.append((queue, name, range(positions[name], offset)))
        offsets.add((queue, offset))
        positions[name] = offset + 1
        channel.basic_ack(method.delivery_tag)


def find_skipped_offsets(queues: list[str], seconds: float) -> str:
    """A stream has offsets without a message, so only those count that another reader received."""

    def find() -> list[str]:
        return [
            f"{name} expected offset {gap.start}, and got {gap.stop}"
            for queue, name, gap in skips
            if queue in queues and any((queue, offset) in offsets for offset in gap)
        ]

    return find()[0] if within(seconds, find, pause=1) else ""


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    connection.channel().queue_declare("stream1", durable=True, arguments={"x-queue-type": "stream"})
for queue, node in itertools.product(["stream1"], ["n1", "n2", "n3"]):
    start(publish, queue, node, interval=0.1, size=544)
    start(read_stream, queue, node, prefetch=100, failover=["n1", "n2", "n3"])
assert within(60, lambda: confirmed), "no publish is confirmed"
await_publishes(60, at_most=4)
if not CONTROL:
    # On n3, suspend the next caller of osiris_log:init_offset_reader(next, _, 2) for 9 s.
    failpoint("n3", "{osiris_log, init_offset_reader, [next, '_', 2]}, hold, #{timeout => 180000, hold => 9000, repeat => 0, fatal => false, label => \"Failpoint 0\"}")
await_publishes(30, at_most=2)
# On n3, suspend the next caller of osiris_log:accept_chunk/2 for 9 s.
failpoint("n3", "{osiris_log, accept_chunk, ['_', '_']}, hold, #{timeout => 180000, hold => 9000, repeat => 0, fatal => false, label => \"Failpoint 1\"}")
assert within(60, lambda: was_called("Failpoint 1")), "no such call came"
await_publishes(59, at_most=3)
# Reset the client connections of n2.
on("client", "nft add element ip faults rejected { n2 }")
await_publishes(31, at_most=2)
on("client", "nft flush set ip faults rejected")
if not CONTROL:
    assert within(60, lambda: was_called("Failpoint 0")), "no such call came"
await_publishes(300, at_most=16)
bug = find_skipped_offsets(["stream1"], 20)
print(f"BUG: {bug}" if bug else f"The bug did not show in {len(confirmed)} messages.")
