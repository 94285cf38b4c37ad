"""After a transfer of leadership that fails, a follower gets no more entries, and its node's consumers no messages.

Start it with run.sh. With --control, the follower's distribution buffer drains before the transfer.
"""

import subprocess
import sys
import threading
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"suspended-{time.time_ns()}"
# The default of await_condition_timeout, in seconds.
TRANSFER_TIMEOUT = 30


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


def evaluate(node: str, expression: str) -> str:
    return on(node, f'rabbitmqctl eval "{expression}."')


def replica(node: str) -> str:
    return f"{{'%2F_{QUEUE}', rabbit@{node}}}"


def role(node: str) -> str:
    return evaluate(node, f"#{{state := State, term := Term}} = ra:key_metrics({replica(node)}), {{State, Term}}")


def status_of_n3() -> str:
    overview = f"{{ok, #{{cluster := Cluster}}, _}} = ra:member_overview({replica('n1')})"
    return evaluate("n1", f"{overview}, maps:get(status, maps:get({replica('n3')}, Cluster))")


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def receives(body: bytes, seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while body not in received and time.monotonic() < deadline:
        consumer.connection.sleep(0.2)
    return body in received


publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
received: set[bytes] = set()
consumer = connect("n3")
consumer.basic_consume(QUEUE, lambda channel, method, properties, body: received.add(body), auto_ack=True)
publisher.basic_publish("", QUEUE, b"A")
leader = role("n1")
if not receives(b"A", 5) or "leader" not in leader:
    sys.exit(f"Before the faults, n1 is {leader}, and the consumer has {received}.")

# 160 MB fill the distribution buffer to the paused n3, whose default size is 128 MB.
on("n3", "kill -STOP $(cat n3.pid)")
for _ in range(160):
    publisher.basic_publish("", QUEUE, bytes(1_000_000))
if status_of_n3() != "suspended":
    sys.exit("The buffer is not full.")
if "--control" in sys.argv:
    on("n3", "kill -CONT $(cat n3.pid)")
    consumer.connection.sleep(15)

# The transfer fails, because n2's replica is stalled until n1 has given up and sent it the next entry.
evaluate("n2", f"ok = sys:suspend({replica('n2')})")
evaluate("n1", f"ok = ra:transfer_leadership({replica('n1')}, {replica('n2')})")
on("n3", "kill -CONT $(cat n3.pid)")
consumer.connection.sleep(TRANSFER_TIMEOUT + 1)
resume = threading.Timer(1, evaluate, ["n2", f"ok = sys:resume({replica('n2')})"])
resume.start()
publisher.basic_publish("", QUEUE, b"B")
resume.join()

delivered = receives(b"B", 60)
print(f"n1 was {leader}, and is {role('n1')}. n3 is {role('n3')}, and n1 has it as {status_of_n3()}.")
if role("n1") != leader:
    sys.exit("There was an election.")
if delivered:
    print("The bug did not show.")
    sys.exit(0)

evaluate("n1", f"ok = ra:transfer_leadership({replica('n1')}, {replica('n2')})")
print("After a transfer that succeeds, the consumer receives B:", receives(b"B", 30))
print("BUG: the consumer on n3 did not receive B for 60 s after its confirm")
sys.exit(1)
