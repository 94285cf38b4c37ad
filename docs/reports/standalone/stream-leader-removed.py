"""Clients of a stream stop getting confirms or deliveries after the removal of a replica.

Start it with run.sh. With --control, it leaves out the step "Remove the replica on n1".
"""

import itertools
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
sent: list[bytes] = []
confirmed: set[bytes] = set()
received: set[bytes] = set()
progress: dict[str, float] = {}  # when each client last got a confirm or a delivery
numbers = itertools.count()
stopping = threading.Event()


def on(hosts: str, command: str) -> None:
    print(time.strftime("%T"), f"{hosts}: {command}")
    subprocess.run(["on", hosts, command], check=True, stdout=subprocess.DEVNULL)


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
    name = name or f"client {next(numbers)} ({work.__name__} {queue}, {node})"
    progress[name] = 0

    def run() -> None:
        while True:
            try:
                with pika.BlockingConnection(pika.ConnectionParameters(node)) as connection:
                    work(connection.channel(), queue, name, **options)
            except Exception as error:  # noqa: BLE001 (not all of pika's errors are an AMQPError)
                print(time.strftime("%T"), name, repr(error))
                progress[name] = time.time()  # a client that is told of an error does not hang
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
            progress[name] = time.time()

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
        progress[name] = time.time()
        delay = 0 if stopping.is_set() else hold
        channel.connection.call_later(delay, lambda: channel.basic_ack(method.delivery_tag))

    channel.basic_qos(prefetch_count=prefetch)
    channel.basic_consume(queue, take, consumer_tag=name, arguments=more.get("arguments"))
    channel.start_consuming()


def find_stalled_clients(seconds: float) -> str:
    """A stalled consumer may still get what its prefetch allows, so this looks three times."""
    for _ in range(3):
        since = time.time() + 4
        if not within(seconds, lambda: min(progress.values()) > since):  # noqa: B023
            stalled = [name for name in progress if progress[name] <= since]
            return f"no confirm or delivery for {seconds - 4} s: {', '.join(stalled)}"
    return ""


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    connection.channel().queue_declare("stream1", durable=True, arguments={"x-queue-type": "stream"})
for queue, node in itertools.product(["stream1"], ["n1", "n2", "n3"]):
    start(publish, queue, node, interval=0.03, size=544)
    start(consume, queue, node, prefetch=100, hold=0.08, arguments={"x-stream-offset": "first"})
assert within(60, lambda: confirmed), "no publish is confirmed"
await_publishes(505, at_most=8)
if not CONTROL:
    # Remove the replica on n1.
    on("n2", "rabbitmq-streams delete_replica stream1 rabbit@n1")
await_publishes(100, at_most=2)
await_publishes(1000, at_most=16)
bug = find_stalled_clients(39.16)
print(f"BUG: {bug}" if bug else f"The bug did not show in {len(confirmed)} messages.")
