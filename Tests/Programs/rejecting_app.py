"""Publishes orders, rejects them all, and handles their dead letters in two queues.

    rejecting_app.py publish|consume [QUEUE]

It appends what it does to the file "log". With QUEUE, it publishes by name.
"""

import itertools
import os
import signal
import sys

import pika

is_stopping = False


def stop(*_):
    global is_stopping
    is_stopping = True


def note(event, body):
    with open("log", "a", encoding="ascii") as log:
        log.write(f"{event} {body.decode()}\n")


def take(channel, delivery, _, body):
    if delivery.consumer_tag == "orders":
        channel.basic_reject(delivery.delivery_tag, requeue=False)
    else:
        note(delivery.consumer_tag, body)
        channel.basic_ack(delivery.delivery_tag)


signal.signal(signal.SIGTERM, stop)
with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
    channel = connection.channel()
    channel.confirm_delivery()
    for queue in ["orders", "audit", "alerts"] if sys.argv[1] == "consume" else []:
        channel.basic_consume(queue, take, consumer_tag=queue)
    for number in itertools.takewhile(lambda _: not is_stopping, itertools.count()):
        if sys.argv[1] == "publish":
            body = f"{os.getpid()}-{number}".encode()
            route = ("", sys.argv[2]) if sys.argv[2:] else ("shop", "")
            channel.basic_publish(*route, body, pika.BasicProperties(delivery_mode=2))
            note("confirmed", body)
        connection.sleep(0.05)
