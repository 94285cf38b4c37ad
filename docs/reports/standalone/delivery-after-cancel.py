"""A channel delivers a message after basic.cancel-ok, if the classic queue's node fails during the cancel.

Start it with run.sh. With --control, the node does not fail, and the cancel reaches it late.
"""

import socket
import subprocess
import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"after-cancel-{time.time_ns()}"


def on(node: str, command: str) -> None:
    subprocess.run(["on", node, command], check=True, stdout=subprocess.DEVNULL)


def methods(connection: socket.socket) -> list[str]:
    """The methods that arrive within five seconds. pika itself would hide a delivery to a cancelled consumer."""
    time.sleep(5)
    data, names = connection.recv(1 << 16), []
    while data:
        length, frame = pika.frame.decode_frame(data)
        data = data[length:]
        if isinstance(frame, pika.frame.Method):
            names.append(frame.method.NAME)
    return names


publisher = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
publisher.confirm_delivery()
publisher.queue_declare(QUEUE, durable=True)
consumer: Any = pika.BlockingConnection(pika.ConnectionParameters("n2", heartbeat=0)).channel()
tag = consumer.basic_consume(QUEUE, lambda *delivery: None)
wire = consumer.connection._impl._transport._sock

on("n1", "nft add element ip faults dropped { n2 }")
wire.sendall(pika.frame.Method(consumer.channel_number, pika.spec.Basic.Cancel(tag)).marshal())
time.sleep(0.1)
publisher.basic_publish("", QUEUE, b"message")
if "--control" not in sys.argv:
    on("n1", "kill -9 $(cat n1.pid)")
on("n1", "nft flush set ip faults dropped")
received = methods(wire)
print("received", *received)
if received == ["Basic.CancelOk", "Basic.Deliver"]:
    print("BUG: a delivery follows the confirmation of the cancel")
    sys.exit(1)
print("The bug did not show.")
