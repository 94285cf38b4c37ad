"""A basic.get crashes a replica that has just aborted the receipt of a snapshot, and its connection is closed.

Start it with run.sh, on RabbitMQ 4.3 or later. With --control, the basic.get comes before the snapshot times out.
"""

import pathlib
import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"redirect-{time.time_ns()}"
REPLICA = f"{{'%2F_{QUEUE}', node()}}"


def on(nodes: str, command: str) -> None:
    subprocess.run(["on", nodes, command], check=True, stdout=subprocess.DEVNULL)


def evaluate(node: str, expression: str) -> None:
    on(node, f'timeout 60 rabbitmqctl eval "{expression}."')


def await_state(state: str) -> None:
    condition = f"maps:get(state, ra:key_metrics({REPLICA})) =:= {state}"
    evaluate("n1", f"(fun Poll() -> {condition} orelse begin timer:sleep(10), Poll() end end)()")


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


# This channel goes on taking n1 for the leader, because it neither publishes nor consumes.
connect("n1").queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
getter = connect("n2")
getter.basic_get(QUEUE, auto_ack=True)

# While n1's replica is down, the new leader takes a snapshot of a queue with one message.
evaluate("n1", f"ok = ra:stop_server(quorum_queues, {REPLICA})")
time.sleep(3)
publisher = connect("n3")
publisher.basic_publish("", QUEUE, b"A")
publisher.queue_purge(QUEUE)
time.sleep(3)
publisher.basic_publish("", QUEUE, b"B")
on("n3", "rabbitmq-queues -q force_checkpoint")
time.sleep(3)
publisher.basic_publish("", QUEUE, b"C")

# With a stalled log writer, the replica cannot complete the snapshot, and aborts it after 30 s.
evaluate("n1", f"ok = ra:restart_server(quorum_queues, {REPLICA}), ok = sys:suspend(ra_log_wal)")
await_state("receive_snapshot")
if "--control" not in sys.argv:
    await_state("follower")
try:
    print("basic.get returned", getter.basic_get(QUEUE, auto_ack=True)[2])
except pika.exceptions.AMQPError as error:
    print("basic.get failed:", repr(error)[:200])
    time.sleep(6)
    if "ra_server_proc,maybe_redirect" not in pathlib.Path("log/rabbit@n1.log").read_text():
        sys.exit("n1 did not log the crash.")
    print("BUG: n1's replica crashed in ra_server_proc:maybe_redirect/3")
    sys.exit(1)
print("The bug did not show.")
