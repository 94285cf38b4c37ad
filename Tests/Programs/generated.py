"""A pika publisher or consumer whose behaviour is a JSON object of choices, for differential.py.

    generated.py publish|consume CHOICES      appends what it does to the file "log"
"""

import json
import os
import sys
import time

import pika

role, choices = sys.argv[1], json.loads(sys.argv[2])
number, failures, requeued = 0, 0, set()


def note(event, order=""):
    with open("log", "a", encoding="ascii") as log:
        log.write(f"{time.time():.3f} {event} {order}\n")


def declare(channel):
    arguments, retry = {}, choices["retry"]
    if retry != "none":
        safe = {"x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"}
        common = {"x-dead-letter-exchange": "", **(safe if retry == "at-least-once" else {})}
        back = "job" if retry == "mistyped" else "jobs"
        wait = {**common, "x-dead-letter-routing-key": back, "x-message-ttl": 300}
        channel.queue_declare("wait", durable=True, arguments=wait)
        arguments = {**common, "x-dead-letter-routing-key": "wait"}
    channel.queue_declare("jobs", durable=True, arguments=arguments)


def publish(connection, channel):
    global number
    if choices["confirms"]:
        channel.confirm_delivery()
    while True:
        order = f"{os.getpid()}-{number}"
        is_stamped = choices["resends"] == "by-id"
        properties = pika.BasicProperties(delivery_mode=2, message_id=order if is_stamped else None)
        try:
            channel.basic_publish(
                "", "jobs", f"{order} {time.time()}" if is_stamped else order, properties
            )
        except pika.exceptions.AMQPError:
            if choices["resends"] == "never":
                note("sent", order)
                number += 1
            raise
        note("sent", order)
        number += 1
        connection.sleep(0.04)


def rejection(delivery, properties, order):
    """None to handle the message; otherwise whether to requeue it."""
    rejects, is_hard = choices["rejects"], order.endswith("7")
    if rejects == "redelivered" and delivery.redelivered:
        return False
    if rejects == "first-attempt" and is_hard and "x-death" not in (properties.headers or {}):
        return False
    if rejects == "requeue-once" and is_hard and order not in requeued:
        requeued.add(order)
        return True
    return None


def consume(connection, channel):
    acks = choices["acks"]
    channel.basic_qos(prefetch_count=choices["prefetch"])
    for delivery, properties, body in channel.consume("jobs", auto_ack=acks == "automatic"):
        order = body.decode().split()[0]
        if failures and choices["consumer"] == "wedges":
            note("stopped")
            continue
        requeue = None if acks == "automatic" else rejection(delivery, properties, order)
        if requeue is not None:
            channel.basic_reject(delivery.delivery_tag, requeue=requeue)
            continue
        if acks == "early":
            channel.basic_ack(delivery.delivery_tag)
        connection.sleep(0.02)
        note("handled", order)
        if acks == "late":
            channel.basic_ack(delivery.delivery_tag)


while True:
    try:
        with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
            channel = connection.channel()
            declare(channel)
            (publish if role == "publish" else consume)(connection, channel)
    except pika.exceptions.AMQPError as error:
        print(repr(error), flush=True)
    failures += 1
    reaction = choices["publisher" if role == "publish" else "consumer"]
    if reaction in ("hangs", "exits"):
        note("stopped")
        time.sleep(3600 if reaction == "hangs" else 0)
        sys.exit(1)
    time.sleep(0.3)
