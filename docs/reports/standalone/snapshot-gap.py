"""A replica whose node is killed while it receives a snapshot never starts again.

Start it with run.sh, on RabbitMQ 4.2 or later. With --control, the node is killed after the snapshot.
"""

import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"gap-{time.time_ns()}"
REPLICA = f"{{'%2F_{QUEUE}', node()}}"
BACKLOG = 20_000


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


def evaluate(node: str, expression: str) -> str:
    return on(node, f'rabbitmqctl eval "{expression}."')


def publish(count: int) -> bool:
    """Returns whether all messages were confirmed within 20 s."""
    global sent
    for _ in range(count):
        publisher.basic_publish("", QUEUE, b"message", pika.BasicProperties(delivery_mode=2))
    sent += count
    deadline = time.monotonic() + 20
    while confirmed < sent and time.monotonic() < deadline:
        publisher.connection.sleep(0.1)
    return confirmed == sent


def settle(frame: Any) -> None:
    global confirmed
    if isinstance(frame.method, pika.spec.Basic.Ack):
        confirmed = max(confirmed, frame.method.delivery_tag)


sent = confirmed = 0
publisher = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
publisher._impl.confirm_delivery(settle)  # BlockingChannel's own would wait for each confirm

# A purge makes every replica take a snapshot, which leaves its log empty.
assert publish(1)
publisher.queue_purge(QUEUE)
time.sleep(3)

# While n2's replica is down, one message is consumed, a backlog grows, and the leader takes a snapshot.
evaluate("n2", f"ok = ra:stop_server(quorum_queues, {REPLICA})")
assert publish(1)
publisher.basic_get(QUEUE, auto_ack=True)
assert publish(BACKLOG)
on("n1", "rabbitmq-queues -q force_checkpoint")
time.sleep(3)

# The replica returns. Its node is killed when it has written a part of the backlog, or applied all of it.
metric, index = ("last_applied", BACKLOG) if "--control" in sys.argv else ("last_written_index", 1000)
evaluate(
    "n2",
    f"""Kill = fun Poll() ->
            case ra:key_metrics({REPLICA}) of
                #{{{metric} := Index}} when Index > {index} -> os:cmd(\\"kill -9 \\" ++ os:getpid());
                _ -> timer:sleep(1), Poll()
            end
        end,
        spawn(fun() -> timer:sleep(1000), spawn(Kill), ra:restart_server(quorum_queues, {REPLICA}) end)""",
)
on("n2", "timeout 90 sh -c 'while kill -0 $(cat n2.pid) 2>/dev/null; do sleep 1; done'")
on("n2", "rabbitmq-server >log/n2.again 2>&1 &")
on("n2", "timeout 120 sh -c 'until grep -qs completed log/n2.again; do sleep 1; done'")
time.sleep(15)
state = evaluate("n2", f"maps:get(state, ra:key_metrics({REPLICA}))")

on("n3", "rabbitmqctl -q stop_app")
print(f"n2 is running again, and its replica is {state}. Without n3, a publish is confirmed: {publish(1)}")
if state == "noproc":
    print("BUG: the replica does not start again")
    sys.exit(1)
print("The bug did not show.")
