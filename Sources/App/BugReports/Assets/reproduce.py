"""The parts of a reproduction. PikaScript takes the top-level blocks and imports that it needs."""

import itertools
import random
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
progress: dict[str, float] = {}  # when each client last got a confirm or a delivery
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
    name = name or f"{queue}: client {next(numbers)} ({work.__name__}, {node})"
    progress[name] = 0  # if find_stalled_clients
    nodes = options.pop("failover", [node])  # if failover

    def run() -> None:
        nonlocal node  # if failover
        while True:
            try:
                with pika.BlockingConnection(pika.ConnectionParameters(node)) as connection:
                    work(connection.channel(), queue, name, **options)
            except Exception as error:  # noqa: BLE001 (not all of pika's errors are an AMQPError)
                print(time.strftime("%T"), name, repr(error))
                progress[name] = time.time()  # a client that is told of an error does not hang  # if find_stalled_clients
                if isinstance(error, pika.exceptions.AMQPConnectionError):  # if failover
                    node = nodes[(nodes.index(node) + 1) % len(nodes)]  # if failover
                time.sleep(1)

    threading.Thread(target=run, daemon=True).start()


def publish(channel: Any, queue: str, name: str, interval: float, size: int, **more: int) -> None:
    """Publishes at a steady rate, without waiting for confirms."""
    pending: dict[int, bytes] = {}

    def settle(frame: Any) -> None:
        last, multiple = frame.method.delivery_tag, frame.method.multiple
        bodies = [pending.pop(tag) for tag in list(pending) if tag == last or multiple and tag < last]
        if isinstance(frame.method, pika.spec.Basic.Ack):
            confirmed.update(filter(None, bodies))  # if unroutable_every
            confirmed.update(bodies)  # unless unroutable_every
            progress[name] = time.time()  # if find_stalled_clients

    channel._impl.confirm_delivery(settle)  # BlockingChannel's own would wait for each confirm
    for tag in itertools.count(1):
        if "unroutable_every" in more and tag % more["unroutable_every"] == 0:  # if unroutable_every
            pending[tag] = b""  # if unroutable_every
            channel.basic_publish("", "nowhere", b"")  # if unroutable_every
            continue  # if unroutable_every
        if not stopping.is_set():
            pending[tag] = body = f"{name} message {len(sent)}".encode()
            sent.append(body)
            channel.basic_publish("", queue, body.ljust(size), pika.BasicProperties(delivery_mode=2))
        channel.connection.sleep(interval)


def consume(channel: Any, queue: str, name: str, prefetch: int, hold: float, **more: Any) -> None:
    """Settles each message after `hold` seconds."""

    def take(_: Any, method: Any, properties: Any, body: bytes) -> None:
        received.add(body.rstrip())
        progress[name] = time.time()  # if find_stalled_clients
        if random.random() < more.get("disconnects", 0):  # if disconnects
            return channel.stop_consuming()  # type: ignore[no-any-return]  # if disconnects
        if random.random() < more.get("requeues", 0):  # if requeues
            channel.connection.call_later(hold, lambda: channel.basic_nack(method.delivery_tag))  # if requeues
            return  # if requeues
        delay = 0 if stopping.is_set() else hold
        channel.connection.call_later(delay, lambda: channel.basic_ack(method.delivery_tag))

    channel.basic_qos(prefetch_count=prefetch)
    channel.basic_consume(queue, take, consumer_tag=name, arguments=more.get("arguments"))
    channel.start_consuming()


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


def resubscribe(channel: Any, queue: str, name: str, lifetime: float, **options: Any) -> None:
    """Keeps cancelling its consumer, and consuming again under the same tag."""
    while True:
        channel.connection.call_later(random.uniform(0, 2 * lifetime), channel.stop_consuming)
        consume(channel, queue, name, **options)


def poll(channel: Any, queue: str, name: str, pause: float, hold: float) -> None:
    while True:
        method, _, body = channel.basic_get(queue)
        progress[name] = time.time()  # if find_stalled_clients
        channel.connection.sleep(pause if not method else 0 if stopping.is_set() else hold)
        if method:
            received.add(body.rstrip())
            channel.basic_ack(method.delivery_tag)


def churn(channel: Any, queue: str, name: str, interval: float, arguments: Any) -> None:
    """Keeps declaring, filling and deleting a further queue."""
    while True:
        other = f"{queue}-{random.getrandbits(32)}"
        channel.queue_declare(other, durable=True, arguments=arguments)
        channel.basic_publish("", other, b"x", pika.BasicProperties(delivery_mode=2))
        channel.connection.sleep(interval)
        channel.queue_delete(other)
        progress[name] = time.time()  # if find_stalled_clients


def move_leader(queue: str, node: str) -> None:
    """An election may have another winner, so this repeats the request."""
    find = f'{{ok, Q}} = rabbit_amqqueue:lookup({{resource, <<"/">>, queue, <<"{queue}">>}})'
    leads = f"{find}, rabbit_amqqueue:info(Q, [leader]) == [{{leader, node()}}]"
    for _ in range(20):
        on(node, f"rabbitmqctl eval '{find}, (amqqueue:get_type(Q)):transfer_leadership(Q, node()).'")
        if within(3, lambda: holds(node, leads)):
            return
    raise TimeoutError(f"{node} does not lead {queue}")


def find_lost_messages(queues: list[str]) -> str:
    stopping.set()
    ours = [body for body in sent if body.split(b":")[0].decode() in queues]
    within(30, lambda: confirmed.intersection(ours) <= received)
    owed = [body for body in ours if body in confirmed]
    last = {body.split(b" message ")[0]: body for body in owed}
    assert owed and received >= set(last.values()), "the consumers did not reach the end of the queue"
    lost = len(set(owed) - received)
    return f"no consumer got {lost} of {len(owed)} confirmed messages" if lost else ""


def find_skipped_offsets(queues: list[str], seconds: float) -> str:
    """A stream has offsets without a message, so only those count that another reader received."""

    def find() -> list[str]:
        return [
            f"{name} expected offset {gap.start}, and got {gap.stop}"
            for queue, name, gap in skips
            if queue in queues and any((queue, offset) in offsets for offset in gap)
        ]

    return find()[0] if within(seconds, find, pause=1) else ""


def find_stalled_clients(queues: list[str], seconds: float) -> str:
    """A stalled consumer may still get what its prefetch allows, so this looks three times."""
    names = [name for name in progress if name.split(":")[0] in queues]
    for _ in range(3):
        since = time.time() + 4
        if not within(seconds, lambda: min(progress[name] for name in names) > since):  # noqa: B023
            stalled = [name for name in names if progress[name] <= since]
            return f"no confirm or delivery for {seconds - 4} s: {', '.join(stalled)}"
    return ""


def find_stuck_messages(queues: list[str], node: str) -> str:
    stopping.set()
    names = ", ".join(f'<<"{queue}">>' for queue in queues)
    find = f'N <- [{names}], {{ok, Q}} <- [rabbit_amqqueue:lookup({{resource, <<"/">>, queue, N}})]'
    counts = f"lists:usort([rabbit_amqqueue:info(Q, [messages]) || {find}])"
    if within(60, lambda: holds(node, f"{counts} == [[{{messages, 0}}]]"), pause=3):
        return ""
    subprocess.run(["on", node, "rabbitmqctl list_queues name messages_unacknowledged"], check=True)
    return "the queues still have messages 60 s after the last publish, although all consumers ack"


def find_crashes(patterns: list[str], seconds: float) -> str:
    def is_logged() -> bool:
        logs = "".join(log.read_text(errors="replace") for log in Path("log").glob("rabbit@*.log"))
        # All lines of an entry begin with the same time.
        entries = ["".join(lines) for _, lines in itertools.groupby(logs.splitlines(), lambda line: line[:23])]
        return any(all(re.search(pattern, entry) for pattern in patterns) for entry in entries)

    return "a node has logged this crash" if within(seconds, is_logged, pause=1) else ""


def find_partition(nodes: list[str]) -> str:
    whole = f"rabbit:is_running() andalso length(nodes()) == {len(nodes) - 1}"
    check = f"case catch rabbit_node_monitor:partitions() of [_ | _] -> false; _ -> {whole} end"
    if within(90, lambda: all(holds(node, check) for node in nodes), pause=3):
        return ""
    return "the cluster is not whole 90 s after the last fault"
