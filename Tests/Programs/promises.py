#!/usr/bin/python3
"""A publisher, and a consumer that acks before or after its work. Neither flushes its output.

promises.py publish|retry|early|late

`retry` is a publisher that accepts a nacked order too, and sends it again 15 s later.
"""

import itertools
import os
import sys
import time

import pika

role = sys.argv[1]
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.queue_declare("orders", durable=True)
if role in ("publish", "retry"):
    channel.confirm_delivery()
    retries = []
    for number in itertools.count():
        try:
            channel.basic_publish("", "orders", str(number))
            print(f"\x1b[32maccepted\x1b[0m {number}")
        except pika.exceptions.NackError:
            print("accepted" if role == "retry" else "refused", number)
            retries.append((time.monotonic() + 15, number))
        if role == "retry" and retries and retries[0][0] < time.monotonic():
            channel.basic_publish("", "orders", str(retries.pop(0)[1]))
        time.sleep(0.15)
for delivery, _, order in channel.consume("orders"):
    if role == "early":
        channel.basic_ack(delivery.delivery_tag)
    time.sleep(0.1)
    print("done", order.decode())
    if role == "late":
        channel.basic_ack(delivery.delivery_tag)
