"""A Dramatiq application with delays and retries; run as a script, it sends messages.

CAREFUL=1 turns on confirms.
"""

import itertools
import os
import time

import dramatiq
from dramatiq.brokers.rabbitmq import RabbitmqBroker

careful = bool(os.environ.get("CAREFUL"))
dramatiq.set_broker(RabbitmqBroker(url=os.environ["AMQP_URL"], confirm_delivery=careful))
failed = set()


@dramatiq.actor(min_backoff=500, max_backoff=1000)
def handle(order):
    if order.endswith("3") and order not in failed:
        failed.add(order)
        raise dramatiq.Retry
    os.write(1, f"handled {order}\n".encode())


if __name__ == "__main__":
    for number in itertools.count():
        order = f"{os.getpid()}-{number}"
        message = handle.message(order)
        while True:
            try:
                handle.broker.enqueue(message, delay=1000 if number % 10 == 7 else None)
                break
            except Exception as error:  # noqa: BLE001 - pika's errors pass through too
                print("reconnecting after", repr(error), flush=True)
                time.sleep(0.5)
        print("sent", order, flush=True)
        time.sleep(0.04)
