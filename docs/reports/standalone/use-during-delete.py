"""A request to a quorum queue that is being deleted closes the whole connection.

Start it with run.sh. With --control, the queue is a classic queue.
"""

import collections
import contextlib
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import pika  # type: ignore[import]

KIND = "classic" if "--control" in sys.argv else "quorum"
QUEUE = f"deleted-{KIND}"
errors: list[str] = []


def publish(channel: Any) -> None:
    channel.confirm_delivery()
    channel.basic_publish("", QUEUE, b"message")


def consume(channel: Any) -> None:
    channel.basic_cancel(channel.basic_consume(QUEUE, lambda *_: None))


def get(channel: Any) -> None:
    channel.basic_get(QUEUE, auto_ack=True)


def purge(channel: Any) -> None:
    channel.queue_purge(QUEUE)


def redeclare(channel: Any) -> None:
    channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": KIND})
    time.sleep(0.1)
    channel.queue_delete(QUEUE)


def repeat(request: Callable[[Any], None]) -> None:
    """Makes the request on one new channel after another, and counts the connection errors."""
    while True:
        connection = pika.BlockingConnection(pika.ConnectionParameters("n1"))
        try:
            while True:
                channel = connection.channel()
                # A 404 or a nack is a correct answer.
                with contextlib.suppress(pika.exceptions.ChannelClosedByBroker, pika.exceptions.NackError):
                    request(channel)
                    channel.close()
        except pika.exceptions.ConnectionClosedByBroker as error:
            errors.append(f"{request.__name__}: {error.reply_code} {error.reply_text[:120]}")
        except pika.exceptions.StreamLostError:
            pass  # pika can fail an assertion when the broker cancels a new consumer.


for each in (redeclare, publish, consume, get, purge):
    threading.Thread(target=repeat, args=(each,), daemon=True).start()
time.sleep(20)
closes = collections.Counter(errors)
for reason, count in closes.items():
    print(f"BUG: {count} connections were closed in {reason}")
if closes:
    sys.exit(1)
print("The bug did not show.")
