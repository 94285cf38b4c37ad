"""What the rows of concerns.py share: a new virtual host and short ways to ask it things."""

import contextlib
import itertools
import time
from collections.abc import Callable
from typing import Any, Self

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.exceptions import ChannelClosedByBroker, ConnectionClosedByBroker, NackError
from single_node import ApiError, Node

TYPE = "x-queue-type"
TYPES = ("classic", "quorum")
OK = 200
NOT_FOUND = 404
NUMBERS = itertools.count()

Table = dict[str, Any]


def since(version: str, first: str) -> bool:
    def numbers(text: str) -> list[int]:
        return [int(part) for part in text.partition("-")[0].split(".")]

    return numbers(version) >= numbers(first)


def upstream_defaults(version: str) -> str:
    """The rabbitmq.conf that undoes Debian's patch of 4.3."""
    line = "deprecated_features.permit.transient_nonexcl_queues = false\n"
    return line if since(version, "4.3") else ""


def expect(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise AssertionError(f"{what}: expected {expected!r}, got {actual!r}")


def wait_for(what: str, condition: Callable[[], object], seconds: float = 30) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.05)


class Host:
    """A new virtual host. `fields` are added to the request that creates it."""

    def __init__(self, node: Node, **fields: object) -> None:
        self.node = node
        self.name = f"host{next(NUMBERS)}"
        self.connection: pika.BlockingConnection | None = None
        node.api(f"vhosts/{self.name}", "PUT", fields)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.disconnect()

    def since(self, first: str) -> bool:
        return since(self.node.version, first)

    def disconnect(self) -> None:
        if self.connection and self.connection.is_open:
            self.connection.close()

    def channel(self) -> BlockingChannel:
        if not (self.connection and self.connection.is_open):
            self.connection = self.node.connect(self.name)
        return self.connection.channel()

    def reply(self, action: Callable[[BlockingChannel], object]) -> int:
        """OK, or the code with which the broker closes the channel or the connection."""
        try:
            channel = self.channel()
            action(channel)
            channel.close()
        except (ChannelClosedByBroker, ConnectionClosedByBroker) as error:
            return error.reply_code
        return OK

    def declare(self, queue: str, arguments: Table | None = None, **flags: bool) -> int:
        flags = {"durable": True} | flags
        return self.reply(lambda channel: channel.queue_declare(queue, arguments=arguments, **flags))

    def create(self, queue: str, kind: str, arguments: Table | None = None) -> None:
        expect(f"declaring {queue}", self.declare(queue, {TYPE: kind} | (arguments or {})), OK)

    def queue(self, name: str) -> Table:
        """The management API's record of a queue; empty if there is no such queue."""
        try:
            return self.node.api(f"queues/{self.name}/{name}?disable_stats=true")
        except ApiError as error:
            if error.status != NOT_FOUND:
                raise
            return {}

    def type_of(self, queue: str) -> str | None:
        return self.queue(queue).get("type")

    def set_policy(self, pattern: str, definition: Table) -> None:
        policy = {"pattern": pattern, "definition": definition, "apply-to": "queues"}
        self.node.api(f"policies/{self.name}/policy{next(NUMBERS)}", "PUT", policy)

    def set_parameter(self, component: str, name: str, value: Table) -> None:
        self.node.api(f"parameters/{component}/{self.name}/{name}", "PUT", {"value": value})

    def imports(self, **sections: list[Table]) -> bool:
        """Imports definitions for this virtual host, and says whether the broker reported success."""
        body = {
            section: [{"vhost": self.name} | item for item in items]
            for section, items in sections.items()
        }
        try:
            self.node.api("definitions", "POST", body)
        except ApiError as error:
            if error.status != 400:
                raise
            return False
        return True

    def publish(self, queue: str, *bodies: str, **properties: object) -> int:
        """Publishes one message at a time, and returns how many were confirmed."""
        confirmed = 0
        with self.channel() as channel:
            channel.confirm_delivery()
            for body in bodies:
                with contextlib.suppress(NackError):
                    channel.basic_publish(
                        "", queue, body, pika.BasicProperties(delivery_mode=2, **properties)
                    )
                    confirmed += 1
        return confirmed

    def drain(self, queue: str, quiet: float = 0.5) -> list[str]:
        """Takes messages until the queue has been empty for `quiet` seconds."""
        bodies = []
        with self.channel() as channel:
            deadline = time.monotonic() + quiet
            while time.monotonic() < deadline:
                method, _, body = channel.basic_get(queue, auto_ack=True)
                if method:
                    bodies.append(body.decode())
                    deadline = time.monotonic() + quiet
                else:
                    time.sleep(0.05)
        return bodies
