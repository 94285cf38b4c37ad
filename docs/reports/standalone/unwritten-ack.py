"""A follower that asks twice for missing entries acks them before it writes them, and confirmed messages are lost.

Start it with run.sh. With --control, the link does not stall, so the follower asks only once.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"unwritten-{time.time_ns()}"
REPLICA = f"'%2F_{QUEUE}'"


def on(nodes: str, command: str) -> None:
    subprocess.run(["on", nodes, command], check=True, stdout=subprocess.DEVNULL)


def evaluate(nodes: str, *calls: str) -> None:
    on(nodes, 'rabbitmqctl eval "' + ", ".join(f"ok = {call}" for call in calls) + '."')


def replica(action: str) -> str:
    return f"ra:{action}(quorum_queues, {{{REPLICA}, node()}})"


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()


def publish(first: int, last: int) -> None:
    """A message's body is its sequence number on the channel."""
    for number in range(first, last + 1):
        publisher.basic_publish("", QUEUE, str(number), pika.BasicProperties(delivery_mode=2))
    publisher.connection.sleep(1)


def settle(frame: Any) -> None:
    tag = frame.method.delivery_tag
    if isinstance(frame.method, pika.spec.Basic.Ack):
        confirmed.update(range(1, tag + 1) if frame.method.multiple else [tag])


confirmed: set[int] = set()
publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
publisher._impl.confirm_delivery(settle)  # BlockingChannel's own would wait for each confirm
publish(1, 1)
evaluate("n2 n3", replica("stop_server"))
publish(2, 41)

# n2's replica returns with a stalled disk, and has not read the leader's next entry yet.
evaluate("n1", f"sys:suspend({REPLICA})")
evaluate("n2", replica("restart_server"), "sys:suspend(ra_log_wal)", f"sys:suspend({REPLICA})")
evaluate("n1", f"sys:resume({REPLICA})")
publish(42, 42)

# The data from n1 to n2 stalls, with another entry in it. n2 asks for what it lacks, and suspects n1.
if "--control" not in sys.argv:
    on("n2", "nft add rule ip faults input ip saddr n1 'tcp flags & psh == psh' drop")
publish(43, 43)
evaluate("n2", f"sys:resume({REPLICA})")
publish(44, 44)
publisher.connection.sleep(15)
on("n2", "nft flush chain ip faults input")
publisher.connection.sleep(20)
print(f"While n3's replica was down and n2 wrote nothing, n1 confirmed {len(confirmed) - 1} messages.")

on("n1", "kill -9 $(cat n1.pid) $(cat n2.pid)")
on("n2", "rabbitmq-server >log/n2.again 2>&1 &")
on("n2", "timeout 120 sh -c 'until grep -qs completed log/n2.again; do sleep 1; done'")
evaluate("n3", replica("restart_server"))
time.sleep(10)

received = set()
consumer = connect("n3")
while body := consumer.basic_get(QUEUE, auto_ack=True)[2]:
    received.add(int(body))
print("With n2 and n3 as the majority, the queue had", sorted(received))
if confirmed - received:
    print(f"BUG: {len(confirmed - received)} confirmed messages are lost")
    sys.exit(1)
print("The bug did not show.")
