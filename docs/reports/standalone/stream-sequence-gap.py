"""A stream loses confirmed messages after a partition, a connection reset between nodes and a leader change.

Start it with run.sh. With --control, it leaves out the step "Move the leader of each stream to n1".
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
numbers = itertools.count()
stopping = threading.Event()


def on(hosts: str, command: str) -> None:
    print(time.strftime("%T"), f"{hosts}: {command}")
    subprocess.run(["on", hosts, command], check=True, stdout=subprocess.DEVNULL)


def holds(node: str, expression: str) -> bool:
    command = ["on", node, f"rabbitmqctl eval '{expression}.'"]
    return b"true" in subprocess.run(command, capture_output=True, check=False).stdout.splitlines()


def link(node: str, peer: str, up: bool) -> bool:
    return holds(node, f"{'' if up else 'not '}lists:member(rabbit@{peer}, nodes())")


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


def move_leader(queue: str, node: str) -> None:
    """An election may have another winner, so this repeats the request."""
    find = f'{{ok, Q}} = rabbit_amqqueue:lookup({{resource, <<"/">>, queue, <<"{queue}">>}})'
    leads = f"{find}, rabbit_amqqueue:info(Q, [leader]) == [{{leader, node()}}]"
    for _ in range(20):
        on(node, f"rabbitmqctl eval '{find}, (amqqueue:get_type(Q)):transfer_leadership(Q, node()).'")
        if within(3, lambda: holds(node, leads)):
            return
    raise TimeoutError(f"{node} does not lead {queue}")


def find_lost_messages() -> str:
    stopping.set()
    within(30, lambda: confirmed <= received)
    last = {body.split(b" message ")[0]: body for body in sent if body in confirmed}
    assert received >= set(last.values()), "the consumers did not reach the end of the queue"
    lost = len(confirmed - received)
    return f"no consumer got {lost} of {len(confirmed)} confirmed messages" if lost else ""


with pika.BlockingConnection(pika.ConnectionParameters("n1")) as connection:
    connection.channel().queue_declare("stream1", durable=True, arguments={"x-queue-type": "stream"})
for queue, node in itertools.product(["stream1"], ["n1", "n2", "n3"]):
    start(publish, queue, node, interval=0.1, size=544)
    start(consume, queue, node, prefetch=100, hold=0.08, arguments={"x-stream-offset": "first"})
assert within(60, lambda: confirmed), "no publish is confirmed"
await_publishes(30, at_most=2)
# Move the leader of each stream to n2.
move_leader("stream1", "n2")
await_publishes(127, at_most=7)
# Partition n2 and n3 from each other.
on("n3", "nft add element ip faults dropped { n2 }")
on("n2", "nft add element ip faults dropped { n3 }")
await_publishes(60, at_most=4)
# Reset the TCP connections between n2 and n3.
on("n3", "nft add element ip faults rejected { n2 }")
on("n2", "nft add element ip faults rejected { n3 }")
assert within(90, lambda: link("n2", "n3", up=False))
on("n2 n3", "nft flush set ip faults rejected")
await_publishes(15, at_most=1)
# Heal the cluster.
on("n2 n3", "nft flush set ip faults dropped")
await_publishes(240, at_most=13)
if not CONTROL:
    # Move the leader of each stream to n1.
    move_leader("stream1", "n1")
await_publishes(180, at_most=9)
for queue, node in itertools.product(["stream1"], ["n1", "n2", "n3"]):
    start(consume, queue, node, prefetch=1000, hold=0, arguments={"x-stream-offset": "first"})
bug = find_lost_messages()
print(f"BUG: {bug}" if bug else f"The bug did not show in {len(confirmed)} messages.")
