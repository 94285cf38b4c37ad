"""The broker delivers on a channel that it has closed for the timeout of a cancelled consumer.

Start it with run.sh. With --control, the second consumer has another channel.
"""

import sys
import time
from typing import Any

import pika  # type: ignore[import]

QUEUE = f"closed-{time.time_ns()}"
methods: list[str] = []
decode = pika.frame.decode_frame


def record(data: bytes) -> Any:
    """pika ignores the frames of a closed channel, so they are noted while it reads them."""
    length, frame = decode(data)
    if isinstance(frame, pika.frame.Method) and frame.channel_number == 1:
        methods.append(frame.method.NAME)
    return length, frame


pika.frame.decode_frame = record
connection = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0))
channel = connection.channel(1)
channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum", "x-consumer-timeout": 3000})
channel.basic_publish("", QUEUE, b"message")
first = channel.basic_consume(QUEUE, lambda *_: None)
connection.sleep(1)
channel.basic_cancel(first)
second = connection.channel(2) if "--control" in sys.argv else channel
second.basic_consume(QUEUE, lambda *_: None)
methods.clear()
try:
    connection.sleep(10)
except pika.exceptions.AMQPError as error:
    print(repr(error))
print("channel 1 received:", methods)
if "Channel.Close" in methods and "Basic.Deliver" in methods[methods.index("Channel.Close"):]:
    print("BUG: a delivery followed the channel's close")
    sys.exit(1)
print("The bug did not show.")
