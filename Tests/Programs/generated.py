"""A pika publisher or consumer whose behaviour is a JSON object of choices, for differential.py.

    generated.py publish|consume CHOICES      prints what it does
"""

import json
import os
import sys
import threading
import time

import pika

role, choices = sys.argv[1], json.loads(sys.argv[2])
ADDRESS = pika.URLParameters(os.environ["AMQP_URL"])
requeued = set()


def note(event, order=""):
    os.write(1, f"{event} {order}\n".encode())


def declare(channel):
    arguments, retry = {}, choices["retry"]
    if retry != "none":
        safe = {"x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"}
        common = {"x-dead-letter-exchange": "", **(safe if retry == "at-least-once" else {})}
        back = "job" if retry == "mistyped" else "jobs"
        wait = {**common, "x-dead-letter-routing-key": back, "x-message-ttl": 300}
        channel.queue_declare("wait", durable=True, arguments=wait)
        arguments = {**common, "x-dead-letter-routing-key": "wait"}
    channel.exchange_declare("events", "fanout", durable=True)
    channel.queue_declare("jobs", durable=True, arguments=arguments)


class ExclusiveQueue:
    def __init__(self, channel):
        self.name = channel.queue_declare("", exclusive=True).method.queue
        self.silent_rounds = 0
        channel.basic_consume(self.name, self.receive, auto_ack=True)

    def receive(self, *_):
        self.silent_rounds = 0

    def watch(self):
        """A partition can delete the queue unnoticed, so a careful program starts again."""
        self.silent_rounds += 1
        if self.silent_rounds > 60:
            raise pika.exceptions.AMQPError("the exclusive queue is silent")


class Publisher:
    def __init__(self, thread):
        self.thread, self.number, self.reply_to = thread, 0, None

    def work(self, connection, channel, failures):
        if choices["confirms"]:
            channel.confirm_delivery()
        if choices["replies"] != "none":
            queue = ExclusiveQueue(channel)
            if choices["replies"] == "old-queue" and self.reply_to:
                note("stopped")
            else:
                self.reply_to = queue.name
        for sequence in range(1, sys.maxsize):
            self.publish(channel, sequence)
            if choices["events"] != "none":
                channel.basic_publish("events", "", "event")
            if choices["replies"] == "new-queue":
                queue.watch()
            if failures and choices["publisher"] == "hangs-after-one":
                note("stopped")
                connection.sleep(3600)
            connection.sleep(0.04 * choices["threads"])

    def publish(self, channel, sequence):
        order = f"{os.getpid()}-{self.thread}-{self.number}"
        is_stamped = choices["resends"] == "by-id"
        unique = order if is_stamped else None
        properties = pika.BasicProperties(
            delivery_mode=2 if choices["persistent"] else 1,
            message_id=str(sequence) if choices["ids"] == "per-channel" else unique,
            reply_to=self.reply_to,
        )
        try:
            channel.basic_publish(
                "", "jobs", f"{order} {time.time()}" if is_stamped else order, properties
            )
        except pika.exceptions.AMQPError:
            if choices["resends"] == "never":
                note("sent", order)
            self.number += choices["resends"] in ("never", "reports-failure")
            raise
        note("sent", order)
        self.number += 1


def rejection(delivery, properties, order):
    """None to handle the message; otherwise whether to requeue it."""
    rejects, is_hard = choices["rejects"], order.endswith("7")
    if rejects == "redelivered" and delivery.redelivered:
        return False
    if rejects == "first-attempt" and is_hard and "x-death" not in (properties.headers or {}):
        return False
    if rejects == "copy" and is_hard and "attempt" not in (properties.headers or {}):
        return False
    if rejects == "requeue-once" and is_hard and order not in requeued:
        requeued.add(order)
        return True
    return None


class Consumer:
    def __init__(self, thread):
        self.thread, self.batch, self.has_bound = thread, [], False

    def work(self, connection, channel, failures):
        acks = choices["acks"]
        channel.confirm_delivery()
        if choices["events"] != "none":
            queue = ExclusiveQueue(channel)
            if choices["events"] == "binds-once" and self.has_bound:
                note("stopped")
            else:
                channel.queue_bind(queue.name, "events")
                self.has_bound = True
        channel.basic_qos(prefetch_count=choices["prefetch"])
        for delivery, properties, body in channel.consume("jobs", auto_ack=acks == "automatic"):
            order = body.decode().split()[0]
            if failures and choices["consumer"] == "wedges":
                note("stopped")
                continue
            if choices["events"] == "binds-again" and not delivery.redelivered:
                queue.watch()
            if acks == "skips-redelivered" and delivery.redelivered:
                note("stopped")
                continue
            requeue = None if acks == "automatic" else rejection(delivery, properties, order)
            if requeue is not None:
                if choices["rejects"] == "copy":
                    properties.headers = {"attempt": 2}
                    channel.basic_publish("", "jobs", body, properties)
                channel.basic_reject(delivery.delivery_tag, requeue=requeue)
                continue
            if acks == "early":
                channel.basic_ack(delivery.delivery_tag)
            connection.sleep(0.02)
            if properties.reply_to:
                channel.basic_publish("", properties.reply_to, order)
            if acks == "stale-tags":
                self.ack_in_batches(channel, delivery.delivery_tag, order)
                continue
            note("handled", order)
            if acks in ("late", "skips-redelivered"):
                channel.basic_ack(delivery.delivery_tag)

    def ack_in_batches(self, channel, tag, order):
        """It keeps the batch over a reconnect, and stores it once the acks have held."""
        self.batch.append((tag, order))
        if len(self.batch) < 10:
            return
        for old_tag, _ in self.batch[:-1]:
            channel.basic_ack(old_tag)
        channel.queue_declare("jobs", passive=True)
        for _, old_order in self.batch[:-1]:
            note("handled", old_order)
        del self.batch[:-1]


def keep_working(worker):
    for failures in range(sys.maxsize):
        try:
            if choices["declares"] == "on-another":
                with pika.BlockingConnection(ADDRESS) as connection:
                    declare(connection.channel())
            with pika.BlockingConnection(ADDRESS) as connection:
                channel = connection.channel()
                if choices["declares"] == "on-its-connection":
                    declare(channel)
                worker.work(connection, channel, failures)
        except pika.exceptions.AMQPError as error:
            note(repr(error))
        reaction = choices["publisher" if role == "publish" else "consumer"]
        if reaction in ("hangs", "exits") or (reaction == "loses-a-thread" and worker.thread == 1):
            note("stopped")
            time.sleep(0 if reaction == "exits" else 3600)
            os._exit(1)
        time.sleep(0.3)


for thread in range(choices["threads"]):
    worker = (Publisher if role == "publish" else Consumer)(thread)
    threading.Thread(target=keep_working, args=[worker]).start()
