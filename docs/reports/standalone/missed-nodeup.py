"""A consumer gets no more messages if its node reconnects during a transfer of leadership that fails.

Start it with run.sh. With --control, the node reconnects before the transfer.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"nodeup-{time.time_ns()}"
REPLICA = f"{{'%2F_{QUEUE}', node()}}"
# The defaults of await_condition_timeout and consumer_disconnected_timeout, in seconds.
TRANSFER_TIMEOUT = 30
DISCONNECTED_TIMEOUT = 60


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


def evaluate(node: str, expression: str) -> str:
    return on(node, f'rabbitmqctl eval "{expression}."')


def role(node: str) -> str:
    return evaluate(node, f"#{{state := State, term := Term}} = ra:key_metrics({REPLICA}), {{State, Term}}")


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def subscribe() -> list[str]:
    """Returns a list that collects the deliveries, none of which is acked."""
    bodies: list[str] = []
    consumer.basic_consume(QUEUE, lambda channel, method, properties, body: bodies.append(body.decode()))
    return bodies


def reconnect() -> None:
    on("n1 n2 n3", "nft flush set ip faults rejected")
    evaluate("n3", "[pong, pong] = [net_adm:ping(Node) || Node <- [rabbit@n1, rabbit@n2]]")


publisher = connect("n1")
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
consumer = connect("n3")
consumer.basic_qos(prefetch_count=10)
received = subscribe()
publisher.basic_publish("", QUEUE, b"A")
consumer.connection.sleep(1)
leader = role("n1")
if received != ["A"] or "leader" not in leader:
    sys.exit(f"Before the faults, n1 is {leader}, and the consumer has {received}.")

# The leader suspects the consumer when it loses the connection to n3.
on("n1 n2", "nft add element ip faults rejected { n3 }")
on("n3", "nft add element ip faults rejected { n1, n2 }")
evaluate("n1", "erlang:disconnect_node(rabbit@n3)")
disconnected = time.monotonic()
time.sleep(1)

# The transfer fails, because its target has just stopped.
evaluate("n2", f"ok = ra:stop_server(quorum_queues, {REPLICA})")
if "--control" in sys.argv:
    reconnect()
    time.sleep(2)
evaluate("n1", f"ok = ra:transfer_leadership({REPLICA}, {{'%2F_{QUEUE}', rabbit@n2}})")
timeout = time.monotonic() + TRANSFER_TIMEOUT
reconnect()
if "await_condition" not in role("n1"):
    sys.exit("n1 no longer waits for the transfer.")
consumer.connection.sleep(timeout + 1 - time.monotonic())

publisher.basic_publish("", QUEUE, b"B")
evaluate("n2", f"ok = ra:restart_server(quorum_queues, {REPLICA})")
published = time.monotonic()
while "B" not in received and time.monotonic() < disconnected + DISCONNECTED_TIMEOUT + 30:
    consumer.connection.sleep(1)
print(f"{time.monotonic() - published:.0f} s after the confirm of B, the consumer has received", *received)
print(f"n1 was {leader}, and is {role('n1')}. n2 is {role('n2')}, and n3 is {role('n3')}.")
if "B" in received:
    print("The bug did not show.")
    sys.exit(0)

print("Its status is", on("n1", "rabbitmqctl -q list_consumers activity_status"))
second = subscribe()
consumer.connection.sleep(3)
print("A second consumer on the same channel received", *second)
if "B" not in second:
    sys.exit("The queue delivers to no consumer on n3, which is not this bug.")
print("BUG: the first consumer gets nothing, although all nodes are connected")
sys.exit(1)
