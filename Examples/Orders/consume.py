#!/usr/bin/python3
"""Handles orders from $AMQP_URL, and subscribes again after any failure or cancel.

With --ack, it acks each order after handling it, instead of using automatic acks.
"""

import os
import sys
import time

import pika  # type: ignore[import]

acks = "--ack" in sys.argv
while True:
    try:
        with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
            channel = connection.channel()
            channel.queue_declare("orders", durable=True)
            channel.basic_qos(prefetch_count=10)
            for delivery, _, order in channel.consume("orders", auto_ack=not acks):
                print("handled", order.decode(), flush=True)
                if acks:
                    channel.basic_ack(delivery.delivery_tag)
    except pika.exceptions.AMQPError as error:
        print("reconnecting after", repr(error), flush=True)
    time.sleep(0.5)
