"""After the single active consumer of a classic queue cancels, the next one does not receive the waiting messages.

Start it with run.sh. With --control, the first consumer closes its channel instead.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"backlog-{time.time_ns()}"
connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))
publisher, first, second, third = (connection.channel() for _ in range(4))
publisher.confirm_delivery()
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "classic", "x-single-active-consumer": True})
received: list[int] = []
flags: dict[int, bool] = {}


def receive(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    received.append(int(body))


def receive_again(channel: Any, method: Any, properties: Any, body: bytes) -> None:
    flags[int(body)] = method.redelivered


first.basic_qos(prefetch_count=1)
tag = first.basic_consume(QUEUE, lambda *delivery: None)
second.basic_consume(QUEUE, receive)
for number in (1, 2, 3):
    publisher.basic_publish("", QUEUE, str(number).encode())
connection.sleep(1)
if "--control" in sys.argv:
    first.close()
else:
    first.basic_cancel(tag)
connection.sleep(5)
problems = [] if received else ["the next consumer received nothing for 5 s, although messages were ready"]
publisher.basic_publish("", QUEUE, b"4")
connection.sleep(1)
if first.is_open:
    first.close()
    connection.sleep(1)
print("received", *received)
if received.index(4) < received.index(2):
    problems.append("message 4 overtook message 2")
second.close()
third.basic_consume(QUEUE, receive_again)
connection.sleep(2)
problems += [f"message {number} was redelivered without the flag" for number, flag in flags.items() if not flag]
for problem in problems:
    print("BUG:", problem)
if not problems:
    print("The bug did not show.")
sys.exit(1 if problems else 0)
