#!/usr/bin/python3
"""Programs that declare nothing, and rely on shop.json: shop.py publish|consume|reply.

The consumer rejects every tenth order once, and discards order 9 after its retry.
"""

import itertools
import os
import sys

import pika

parameters = pika.ConnectionParameters(
    os.environ["AMQP_HOST"],
    int(os.environ["AMQP_PORT"]),
    os.environ["AMQP_VHOST"],
    pika.PlainCredentials("clerk", "any password"),
)
if sys.argv[1] == "reply":
    parameters = pika.URLParameters(os.environ["AMQP_URL"])
connection = pika.BlockingConnection(parameters)
channel = connection.channel()

if sys.argv[1] == "publish":
    channel.confirm_delivery()
    for number in itertools.count():
        properties = pika.BasicProperties(delivery_mode=2, message_id=f"order-{number}")
        channel.basic_publish("shop", "order.new", str(number), properties)
        connection.sleep(0.02)
elif sys.argv[1] == "reply":
    channel.basic_consume("amq.rabbitmq.reply-to", print, auto_ack=True)
else:

    def handle(_, delivery, properties, body):
        is_retry = "x-death" in (properties.headers or {})
        if body == b"9" or (int(body) % 10 == 3 and not is_retry):
            channel.basic_reject(delivery.delivery_tag, requeue=False)
        else:
            channel.basic_ack(delivery.delivery_tag)

    for queue in ("orders", "retries"):
        channel.basic_consume(queue, handle)
    channel.start_consuming()
