"""A live exclusive queue is deleted when two other nodes reconnect during a partition.

Start it with run.sh. With --control, it leaves out the connection reset.
"""

import subprocess
import sys
import time
from collections.abc import Callable

import pika  # type: ignore[import]

CONTROL = "--control" in sys.argv


def on(hosts: str, command: str) -> None:
    print(time.strftime("%T"), f"{hosts}: {command}")
    subprocess.run(["on", hosts, command], check=True, stdout=subprocess.DEVNULL)


def sees(node: str, peer: str) -> bool:
    command = ["on", node, f"rabbitmqctl eval 'lists:member(rabbit@{peer}, nodes()).'"]
    return b"true" in subprocess.run(command, capture_output=True, check=False).stdout


def wait(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline, "the cluster did not get there"
        time.sleep(1)


owner = pika.BlockingConnection(pika.ConnectionParameters("n2", heartbeat=0))
channel = owner.channel()
channel.queue_declare("mine", exclusive=True)
channel.basic_consume("mine", lambda *_: None, auto_ack=True)

# Partition n2. The other nodes notice that only after the net tick time.
on("n1 n3", "nft add element ip faults dropped { n2 }")
on("n2", "nft add element ip faults dropped { n1, n3 }")
if not CONTROL:
    # Meanwhile, n1 and n3 lose their connection and reconnect.
    on("n1", "rabbitmqctl eval 'erlang:disconnect_node(rabbit@n3), net_adm:ping(rabbit@n3).'")
wait(lambda: not sees("n1", "n2") and not sees("n3", "n2"))
on("n1 n2 n3", "nft flush set ip faults dropped")
wait(lambda: sees("n1", "n2") and sees("n3", "n2"))

try:
    # A write makes n2 catch up with the metadata store.
    channel.exchange_declare("probe")
    channel.queue_declare("mine", passive=True)
    print("The bug did not show: the queue still exists.")
except pika.exceptions.ChannelClosedByBroker as error:
    assert error.reply_code == 404 and owner.is_open, error
    print(f"BUG: the owner is still connected, but gets {error.reply_text}")
