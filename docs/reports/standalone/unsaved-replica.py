"""A new quorum queue loses its confirmed messages if its nodes are killed just after the declaration.

Start it with run.sh. With --control, the nodes are killed five seconds later.
"""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pika  # type: ignore[import]

QUEUE = f"new-{time.time_ns()}"
MESSAGES = 5
NODES = ["n1", "n2", "n3"]


def on(hosts: str, command: str) -> None:
    subprocess.run(["on", hosts, command], check=True)


channel = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
channel.confirm_delivery()
processes = [int(Path(f"{node}.pid").read_text()) for node in NODES]
time.sleep(5)

channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
declared = time.monotonic()
for number in range(MESSAGES):
    channel.basic_publish("", QUEUE, str(number).encode(), pika.BasicProperties(delivery_mode=2))
if "--control" in sys.argv:
    time.sleep(5)
for process in processes:
    os.kill(process, signal.SIGKILL)
print(f"{MESSAGES} messages were confirmed. The kill came {time.monotonic() - declared:.2f} s after the declaration.")

time.sleep(2)
for node in NODES:
    on(node, f"rabbitmq-server >log/{node}.again 2>&1 &")
for node in NODES:
    on(node, f"timeout 180 sh -c 'until grep -qs completed log/{node}.again; do sleep 1; done'")
time.sleep(15)

channel = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
channel.confirm_delivery()
channel.basic_publish("", QUEUE, b"later")
bodies: list[str] = []
while (body := channel.basic_get(QUEUE, auto_ack=True)[2]) is not None:
    bodies.append(body.decode())
print("After the restart, the queue delivers:", bodies)
if "later" not in bodies:
    sys.exit("the queue does not work")
if len(bodies) <= MESSAGES:
    print(f"BUG: {MESSAGES + 1 - len(bodies)} confirmed messages are lost")
    sys.exit(1)
print("The bug did not show.")
