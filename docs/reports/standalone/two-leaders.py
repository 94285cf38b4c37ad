"""After a transfer of leadership, two replicas lead the same term, and confirmed messages are lost.

Start it with run.sh. With --control, the third replica does not restart, and so sends no pre-vote.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"leaders-{time.time_ns()}"
REPLICA = f"'%2F_{QUEUE}'"


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


def evaluate(node: str, *calls: str) -> None:
    on(node, 'rabbitmqctl eval "' + ", ".join(f"ok = {call}" for call in calls) + '."')


def role(node: str) -> str:
    metrics = f"ra:key_metrics({{{REPLICA}, node()}})"
    return on(node, f'rabbitmqctl eval "#{{state := State, term := Term}} = {metrics}, {{State, Term}}."')


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()


class Publisher:
    """Does not wait for confirms."""

    def __init__(self, node: str) -> None:
        self.node = node
        self.sent: list[str] = []
        self.confirmed: set[str] = set()
        self.channel = connect(node)
        self.channel._impl.confirm_delivery(self.settle)

    def publish(self, count: int) -> None:
        for _ in range(count):
            self.sent.append(f"{self.node}-{len(self.sent) + 1}")
            self.channel.basic_publish("", QUEUE, self.sent[-1], pika.BasicProperties(delivery_mode=2))
        self.channel.connection.sleep(1)

    def settle(self, frame: Any) -> None:
        tag = frame.method.delivery_tag
        if isinstance(frame.method, pika.spec.Basic.Ack):
            self.confirmed.update(self.sent[0 if frame.method.multiple else tag - 1 : tag])


connect("n1").queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
old, new = Publisher("n1"), Publisher("n2")
old.publish(1)
new.publish(1)

# n1 hands over to n2, as in a rebalance, and loses its connection to n2 before the election.
evaluate("n2", f"sys:suspend({REPLICA})")
evaluate("n1", f"ra:transfer_leadership({{{REPLICA}, node()}}, {{{REPLICA}, rabbit@n2}})")
timeout = time.monotonic() + 30
on("n1", "nft add element ip faults rejected { n2 }")
on("n2", "nft add element ip faults rejected { n1 }")
evaluate("n2", "begin erlang:disconnect_node(rabbit@n1), ok end", f"sys:resume({REPLICA})")
time.sleep(1)
new.publish(20)

# n3's replica asks for pre-votes when it restarts. n1 answers only after n2 has ended that attempt.
if "--control" not in sys.argv:
    evaluate("n1", f"sys:suspend({REPLICA})")
    evaluate("n3", *(f"ra:{action}_server(quorum_queues, {{{REPLICA}, node()}})" for action in ("stop", "restart")))
    time.sleep(2)
    evaluate("n1", f"sys:resume({REPLICA})")

# n1 leads again after 30 s, and takes some messages before n3 answers.
evaluate("n3", f"sys:suspend({REPLICA})")
if time.monotonic() > timeout:
    sys.exit("The steps took longer than the transfer's timeout.")
time.sleep(timeout + 1 - time.monotonic())
old.publish(3)
print("n1 is", role("n1"), "and n2 is", role("n2"))
evaluate("n3", f"sys:resume({REPLICA})")
old.channel.connection.sleep(2)

on("n1 n2", "nft flush set ip faults rejected")
old.channel.connection.sleep(30)
new.publish(1)
received = set()
consumer = connect("n3")
while body := consumer.basic_get(QUEUE, auto_ack=True)[2]:
    received.add(body.decode())
confirmed = old.confirmed | new.confirmed
print(f"{len(confirmed)} messages were confirmed, and the queue had {len(received)}.")
if confirmed - received:
    print("BUG: confirmed messages are lost:", *sorted(confirmed - received))
    sys.exit(1)
print("The bug did not show.")
