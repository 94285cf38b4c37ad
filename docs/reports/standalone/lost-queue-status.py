"""A channel that misses the status of a quorum queue ignores its length limit, or goes on getting nacks.

Start it with run.sh. With --control, the network drops nothing.
"""

import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"status-{time.time_ns()}"


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def connect(node: str) -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=0)).channel()
    channel.confirm_delivery()
    return channel


def confirms(channel: Any, count: int) -> int:
    confirmed = 0
    for _ in range(count):
        try:
            channel.basic_publish("", QUEUE, b"message")
            confirmed += 1
        except pika.exceptions.NackError:
            pass
        time.sleep(0.1)
    return confirmed


def unnoticed_by_n2(action: Callable[[], object]) -> None:
    """What n1 sends meanwhile is dropped, and then its connection to n2 is reset."""
    if "--control" not in sys.argv:
        on("n2", "nft add element ip faults dropped { n1 }")
    action()
    if "--control" not in sys.argv:
        on("n1", "nft add element ip faults rejected { n2 }")
        on("n2", "nft add element ip faults rejected { n1 } && nft flush set ip faults dropped && sleep 5")
        on("n1 n2", "nft flush set ip faults rejected")
    time.sleep(15)


def drain() -> None:
    while local.basic_get(QUEUE, auto_ack=True)[0]:
        pass


local, remote = connect("n1"), connect("n2")
arguments = {
    "x-queue-type": "quorum", "x-quorum-initial-group-size": 1, "x-max-length": 3, "x-overflow": "reject-publish",
}
local.queue_declare(QUEUE, durable=True, arguments=arguments)
problems = []
assert confirms(remote, 1) == 1
unnoticed_by_n2(lambda: confirms(local, 10))
if (count := confirms(remote, 30)) > 1:
    problems.append(f"a full queue confirmed {count} of 30 further publishes")
drain()
time.sleep(1)
assert confirms(remote, 10) < 10
unnoticed_by_n2(drain)
if confirms(remote, 30) == 0:
    problems.append(f"an empty queue nacked 30 of 30 publishes; a new channel got {confirms(connect('n2'), 1)} confirm")
for problem in problems:
    print("BUG:", problem)
if not problems:
    print("The bug did not show.")
sys.exit(1 if problems else 0)
