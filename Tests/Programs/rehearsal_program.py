"""One pika client of a generated case, as a program of stoat rehearse. It appends to the file "log".

    rehearsal_program.py SEED consume QUEUE
    rehearsal_program.py SEED publish QUEUE FLOW
    rehearsal_program.py SEED fill      publishes the backlogs
    rehearsal_program.py SEED drain     consumes what is left
"""

import itertools
import os
import signal
import sys
import time

import pika
from migration_clients import DEAD_LETTERS, Consumer, Ledger, Publisher
from migration_clusters import USER
from migration_plans import draw_plan

QUIET_SECONDS = 3


class Log(list):
    def __init__(self, words):
        super().__init__()
        self.words = words

    def append(self, entry):
        super().append(entry)
        with open("log", "a", encoding="ascii") as log:
            log.write(" ".join(map(str, self.words(entry))) + "\n")


class Broker:
    def connect(self, *_):
        parameters = pika.URLParameters(os.environ["AMQP_URL"])
        parameters.credentials = pika.PlainCredentials(USER, USER)
        return pika.BlockingConnection(parameters)


def stop(clients):
    for client in clients:
        client.is_stopped = True


def start(kind, **options):
    client = kind(ledger, "/", lambda: broker, **options)
    client.start()
    return client


def fill():
    with broker.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for queue in queues.values():
            for _ in range(queue.backlog):
                ledger.publish(channel, queue.flows[0])


def drain():
    names = [name for name in [*queues, DEAD_LETTERS] if name != "retry"]
    clients = [start(Consumer, queue=name, prefetch=100, delay=0) for name in names]
    seen = -1
    while seen != len(ledger.events):
        seen = len(ledger.events)
        time.sleep(QUIET_SECONDS)
    stop(clients)
    return clients


seed, role, *words = sys.argv[1:]
queues = {queue.name: queue for queue in draw_plan(int(seed)).queues}
broker, ledger = Broker(), Ledger()
ledger.numbers = itertools.count(time.time_ns() // 1000 * 10**6)
ledger.confirmed = Log(lambda message: ("confirmed", message.number, message.destination))
ledger.completed = Log(lambda entry: ("completed", *entry[:2]))
running = []
signal.signal(signal.SIGTERM, lambda *_: stop(running))
if role == "fill":
    fill()
elif role == "drain":
    running += drain()
elif role == "consume":
    options = queues[words[0]].consumer if words[0] in queues else {}
    running.append(start(Consumer, queue=words[0], **options))
else:
    running.append(start(Publisher, flow=queues[words[0]].flows[int(words[1])]))
for each in running:
    each.join()
