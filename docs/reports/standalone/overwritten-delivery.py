"""A consumer on a former leader's node receives an overwritten log entry in place of a confirmed message.

Start it with run.sh. With --control, the consumer is on a node whose log was not overwritten.
"""

import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pika  # type: ignore[import]

# The length of the backlog decides which of two records with the same index a binary search finds.
BACKLOGS = {f"overwritten-{time.time_ns()}-{count}": count for count in (16, 10)}
NODE = "n2" if "--control" in sys.argv else "n1"
PERSISTENT = pika.BasicProperties(delivery_mode=2)


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()


def wait(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 180
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"Timed out waiting for {what}.")
        time.sleep(0.5)


def replicas(node: str, test: str) -> bool:
    """Whether an Erlang expression is true of each replica on the node. Id is the replica, and M its metrics."""
    ids = ", ".join(f"{{'%2F_{queue}', node()}}" for queue in BACKLOGS)
    check = f"fun(Id) -> M = ra:key_metrics(Id), {test} end"
    return on(node, f'rabbitmqctl eval "lists:all({check}, [{ids}])."') == "true"


def roll_wal_over() -> None:
    """Fills the write-ahead log, which a node's quorum queues share, and waits until it is flushed to segments."""
    directory = Path(f"data/rabbit@{NODE}/quorum/rabbit@{NODE}")
    wal = max(directory.glob("*.wal"))
    channel = connect(NODE)
    channel.confirm_delivery()
    arguments = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}
    channel.queue_declare("filler", durable=True, arguments=arguments)
    while max(directory.glob("*.wal")) == wal:
        channel.basic_publish("", "filler", bytes(8 << 20), PERSISTENT)
    wait("the flush", lambda: not wal.exists())


def drain(queue: str) -> list[str]:
    """Leaves the channel open, because one that loops would not answer a close."""
    channel = connect(NODE)
    bodies = []
    for method, _, body in channel.consume(queue, inactivity_timeout=15):
        if not method:
            break
        bodies.append(body.decode())
        channel.basic_ack(method.delivery_tag)
    return bodies


old = connect("n1")
for queue in BACKLOGS:
    old.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
    # This message stays in the queue, which keeps a snapshot from deleting the old memory table.
    old.basic_publish("", queue, b"first", PERSISTENT)
wait("the first messages", lambda: all(old.queue_declare(name, passive=True).method.message_count for name in BACKLOGS))

# n1 appends messages that it cannot commit. Their publisher leaves, so its channel does not send them again.
on("n1", "nft add element ip faults rejected { n2, n3 }")
on("n2 n3", "nft add element ip faults rejected { n1 }")
for queue in BACKLOGS:
    for number in range(1, 21):
        old.basic_publish("", queue, f"uncommitted-{number}", PERSISTENT)
wait("n1 to append", lambda: replicas("n1", "map_get(last_written_index, M) >= map_get(commit_index, M) + 20"))
old.connection.close()

wait("a new leader", lambda: replicas("n2", "map_get(term, M) > 1 andalso element(1, ra:members(Id)) == ok"))
new = connect("n2")
new.confirm_delivery()
confirmed = {queue: [f"confirmed-{number + 1}" for number in range(count)] for queue, count in BACKLOGS.items()}
for queue, bodies in confirmed.items():
    for body in bodies:
        new.basic_publish("", queue, body, PERSISTENT)

on("n1 n2 n3", "nft flush set ip faults rejected")
CAUGHT_UP = "map_get(term, M) > 1 andalso map_get(last_applied, M) == map_get(last_index, M)"
wait("n1 to catch up", lambda: replicas("n1", CAUGHT_UP))

# After a snapshot, the flush skips the new leader's no-op, and so repeats the index of its first message.
on("n2", "rabbitmq-queues -q force_checkpoint")
# Before 4.3, a snapshot cannot pass the oldest message.
if tuple(int(part) for part in on(NODE, "rabbitmqctl version").split(".")[:2]) >= (4, 3):
    wait("a snapshot", lambda: replicas(NODE, "map_get(snapshot_index, M) > 0"))
roll_wal_over()

failed = False
for queue, bodies in confirmed.items():
    received = drain(queue)
    expected = ["first", *bodies]
    print(f"The queue had {len(expected)} messages, and the consumer on {NODE} received {len(received)}.")
    if received == expected:
        continue
    failed = True
    if received:
        print("BUG: lost", sorted(set(expected) - set(received)), "and got", sorted(set(received) - set(expected)))
        print("Messages left:", new.queue_declare(queue, passive=True).method.message_count)
    else:
        functions = "[element(2, process_info(P, current_function)) || P <- rabbit_channel:list_local()]"
        print("BUG: the consumer is stuck. The node's channels are in:")
        subprocess.run(["on", NODE, f'rabbitmqctl eval "{functions}."'], check=True)
if failed:
    sys.exit(1)
print("The bug did not show.")
