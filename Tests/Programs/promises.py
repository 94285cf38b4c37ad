#!/usr/bin/python3
"""A publisher, and a consumer that acks before or after its work. Neither flushes its output.

promises.py publish|early|late
"""

import itertools
import os
import sys
import time

import pika

role = sys.argv[1]
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.queue_declare("orders", durable=True)
if role == "publish":
    channel.confirm_delivery()
    for number in itertools.count():
        try:
            channel.basic_publish("", "orders", str(number))
            print(f"\x1b[32maccepted\x1b[0m {number}")
        except pika.exceptions.NackError:
            print("refused", number)
        time.sleep(0.15)
for delivery, _, order in channel.consume("orders"):
    if role == "early":
        channel.basic_ack(delivery.delivery_tag)
    time.sleep(0.1)
    print("done", order.decode())
    if role == "late":
        channel.basic_ack(delivery.delivery_tag)
