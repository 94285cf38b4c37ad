#!/usr/bin/python3
"""Publishes numbered orders to $AMQP_URL, and reconnects after any failure.

With --confirm, it waits for each confirm and resends an order that did not get one.
"""

import os
import sys
import time

import pika  # type: ignore[import]

confirms = "--confirm" in sys.argv
number = 0
while True:
    try:
        with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
            channel = connection.channel()
            channel.queue_declare("orders", durable=True)
            if confirms:
                channel.confirm_delivery()
            while True:
                order = f"{os.getpid()}-{number}"
                channel.basic_publish("", "orders", order, pika.BasicProperties(delivery_mode=2))
                print("sent", order, flush=True)
                number += 1
                connection.sleep(0.02)
    except pika.exceptions.AMQPError as error:
        print("reconnecting after", repr(error), flush=True)
        time.sleep(0.5)
