"""Pika clients for the tests of migrate.sh, and their log, which decides what was lost."""

import contextlib
import itertools
import threading
import time
from collections import Counter
from dataclasses import dataclass, field
from enum import StrEnum

import pika
from pika.exceptions import AMQPError, ChannelClosedByBroker, NackError

EXCHANGE = "events"
DEAD_LETTERS = "dead"
PUBLISH_INTERVAL = 0.2


class Fate(StrEnum):
    """What the first consumer of a message does with it."""

    ACK = "ack"
    REQUEUE = "requeue"
    REJECT = "reject"
    REPUBLISH = "republish"


@dataclass
class Flow:
    """A kind of message. Its routing key is `queue`; `target` is where a retry queue sends it."""

    queue: str
    exchange: str = EXCHANGE
    properties: dict = field(default_factory=dict)
    fates: tuple = (Fate.ACK,)
    target: str | None = None
    size: int = 0


@dataclass
class Message:
    number: int
    flow: Flow
    sent: float = field(default_factory=time.time)

    @property
    def fate(self):
        return self.flow.fates[self.number % len(self.flow.fates)]

    @property
    def destination(self):
        """The queue whose consumer must complete it."""
        return DEAD_LETTERS if self.fate == Fate.REJECT else self.flow.target or self.flow.queue

    @property
    def body(self):
        return str(self.number).encode().ljust(self.flow.size)


class Ledger:
    """What the clients have seen. Their threads only append to it."""

    def __init__(self):
        self.numbers = itertools.count()
        self.confirmed = []
        self.completed = []
        self.events = []

    def note(self, text):
        self.events.append(f"{time.strftime('%T')} {text}")

    def publish(self, channel, flow):
        message = Message(next(self.numbers), flow)
        properties = pika.BasicProperties(delivery_mode=2, type=message.fate, **flow.properties)
        with contextlib.suppress(NackError):
            channel.basic_publish(flow.exchange, flow.queue, message.body, properties)
            self.confirmed.append(message)
            self.note(f"confirmed {message.number} for {flow.queue}")

    def missing(self):
        completed = set(self.completed)
        return [m for m in self.confirmed if (m.number, m.destination, len(m.body)) not in completed]

    def duplicates(self):
        return len(self.completed) - len(set(self.completed))

    def describe_loss(self, lost):
        for message in lost:
            self.note(f"lost {message}")
        counts = Counter(message.flow.queue for message in lost)
        queues = ", ".join(f"{queue}: {count}" for queue, count in sorted(counts.items()))
        return f"lost {len(lost)} of {len(self.confirmed)} confirmed messages ({queues})"


class Client(threading.Thread):
    """Works on the cluster that `place` returns, pauses on None, and reconnects after errors."""

    def __init__(self, name, ledger, vhost, place):
        super().__init__(name=name, daemon=True)
        self.ledger = ledger
        self.vhost = vhost
        self.place = place
        self.current = None
        self.is_working = False
        self.is_stopped = False
        self.lock = threading.Lock()

    def wanted(self):
        return None if self.is_stopped else self.place()

    def has_obeyed(self):
        with self.lock:
            return self.current is self.wanted()

    def is_connecting(self):
        return self.wanted() is not None and not self.is_working

    def run(self):
        for turn in itertools.count(sum(self.name.encode())):
            with self.lock:
                self.current = self.wanted()
            if self.current:
                try:
                    with self.current.connect(self.vhost, turn) as connection:
                        self.work(connection)
                except (AMQPError, OSError) as error:
                    self.is_working = False
                    self.ledger.note(f"{self.name}: {error!r}")
                    time.sleep(0.5)
                self.is_working = False
            elif self.is_stopped:
                return
            else:
                time.sleep(0.1)


class Publisher(Client):
    """`is_ready` can hold it back while a consumer reconnects, which is not the script's doing."""

    def __init__(self, *context, flow, is_ready=lambda: True):
        super().__init__(f"publisher of {flow.queue}", *context)
        self.flow = flow
        self.is_ready = is_ready

    def work(self, connection):
        channel = connection.channel()
        channel.confirm_delivery()
        self.is_working = True
        while self.has_obeyed():
            if self.is_ready():
                self.ledger.publish(channel, self.flow)
            connection.sleep(PUBLISH_INTERVAL)


class Consumer(Client):
    """At every start it declares its queue if it has `arguments`, and binds it if it `binds`."""

    def __init__(self, *context, queue, arguments=None, binds=False, prefetch=3, delay=0.02):
        super().__init__(f"consumer of {queue}", *context)
        self.queue = queue
        self.arguments = arguments
        self.binds = binds
        self.prefetch = prefetch
        self.delay = delay

    def work(self, connection):
        channel = connection.channel()
        if self.arguments is not None:
            channel.queue_declare(self.queue, durable=True, arguments=self.arguments)
        if self.binds:
            channel.queue_bind(self.queue, EXCHANGE, self.queue)
        channel.basic_qos(prefetch_count=self.prefetch)
        channel.basic_consume(self.queue, self.deliver)
        self.is_working = True
        while self.has_obeyed() and channel.consumer_tags:
            connection.process_data_events(0.1)

    def deliver(self, channel, delivery, properties, body):
        time.sleep(self.delay)
        fate = Fate.ACK if self.queue == DEAD_LETTERS else Fate(properties.type)
        self.ledger.note(f"delivered {int(body)} from {self.queue} via {delivery.exchange!r}: {fate}")
        if fate == Fate.REJECT:
            channel.basic_reject(delivery.delivery_tag, requeue=False)
        elif fate == Fate.REQUEUE and not delivery.redelivered:
            channel.basic_reject(delivery.delivery_tag, requeue=True)
        elif fate == Fate.REPUBLISH:
            self.republish(channel, delivery, properties, body)
        else:
            self.ledger.completed.append((int(body), self.queue, len(body)))
            channel.basic_ack(delivery.delivery_tag)

    def republish(self, channel, delivery, properties, body):
        """Retries as Celery does, which drops the message if the exchange is gone."""
        properties.type = Fate.ACK
        try:
            with channel.connection.channel() as outgoing:
                outgoing.confirm_delivery()
                outgoing.basic_publish(delivery.exchange, delivery.routing_key, body, properties)
        except (ChannelClosedByBroker, NackError) as error:
            self.ledger.note(f"{self.name} cannot republish {int(body)}: {error!r}")
            channel.basic_reject(delivery.delivery_tag, requeue=isinstance(error, NackError))
        else:
            channel.basic_ack(delivery.delivery_tag)
