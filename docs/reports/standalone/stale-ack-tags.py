"""After a mirrored queue fails over, a channel settles old deliveries with the new master.

Start it with run.sh, on RabbitMQ 3.13 or earlier. With --control, consumers do not settle what the
old master delivered. With --restart, the queues are not mirrored, and their node restarts instead;
that also works on 4.x.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv
RESTART = "--restart" in sys.argv
PREFIX = f"stale-{time.time_ns()}"


def ctl(node: str, command: str) -> None:
    subprocess.run(["on", node, f"rabbitmqctl -q {command}"], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def publish(channel: Any, queue: str, *bodies: str) -> None:
    for body in bodies:
        channel.basic_publish("", queue, body, pika.BasicProperties(delivery_mode=2))


class Consumer:
    """A consumer on n2, whose channel survives the failure of n1."""

    def __init__(self, queue: str) -> None:
        self.queue = queue
        self.channel = connect("n2")
        self.channel.basic_qos(prefetch_count=1)
        self.tags: list[int] = []
        self.subscribe()

    def subscribe(self) -> None:
        """The broker moves a consumer to a new master, but cancels it if the queue is down."""
        self.wait()
        if not self.channel.consumer_tags:
            self.channel.basic_consume(
                self.queue, lambda _, method, *rest: self.tags.append(method.delivery_tag), consumer_tag="tag"
            )
        self.wait()

    def wait(self, seconds: float = 0.5) -> None:
        self.channel.connection.sleep(seconds)


def starves(consumer: Consumer) -> bool:
    consumer.channel.basic_ack(consumer.tags[1], multiple=not CONTROL)
    consumer.wait(5)
    return len(consumer.tags) == 2


def loses(consumer: Consumer) -> bool:
    other = connect("n2")
    assert other.basic_get(consumer.queue)[2] == b"B"
    if not CONTROL:
        consumer.channel.basic_ack(consumer.tags[0])
    consumer.wait()
    other.close()
    consumer.channel.close()
    time.sleep(1)
    reader = connect("n2")
    return b"B" not in [reader.basic_get(consumer.queue)[2] for _ in range(2)]


def crashes(consumer: Consumer) -> bool:
    consumer.channel.basic_ack(consumer.tags[1])
    consumer.channel.basic_cancel("tag")
    consumer.wait()
    if not CONTROL:
        consumer.channel.basic_reject(consumer.tags[0], requeue=False)
    consumer.wait(3)
    with open("log/rabbit@n1.log" if RESTART else "log/rabbit@n2.log") as log:
        return f"Restarting crashed queue '{consumer.queue}'" in log.read()


CASES = {
    starves: "a consumer that has acked everything receives nothing",
    loses: "message B is lost, although nobody settled it",
    crashes: "the queue crashed",
}
setup = connect("n1")
queues = [f"{PREFIX}-{case.__name__}" for case in CASES]
for name in queues:
    setup.queue_declare(name, durable=True, arguments={"x-dead-letter-exchange": "amq.fanout"})
    # A mirror that joins after this message numbers each later message one lower than the master.
    publish(setup, name, "first")
    setup.basic_get(name, auto_ack=True)
if not RESTART:
    ctl("n1", f"""set_policy {PREFIX} {PREFIX} '{{"ha-mode":"nodes","ha-params":["rabbit@n1","rabbit@n2"]}}'""")
    time.sleep(3)
for name in queues:
    publish(setup, name, "A", "B")
consumers = [Consumer(name) for name in queues]
ctl("n1", "stop_app")
ctl("n1", "start_app")
for each in consumers:
    each.subscribe()
    assert len(each.tags) == 2, "A must have been delivered again"

found = [text for (case, text), each in zip(CASES.items(), consumers) if case(each)]
for text in found:
    print(f"BUG: {text}")
if found:
    sys.exit(1)
print("The bug did not show.")
