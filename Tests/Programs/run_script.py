#!/usr/bin/python3
"""Runs the script that `stoat rehearse --dry-run` writes, without Stoat, under pika clients.

    run_script.py STOAT ROUTE [SOURCE_VERSION TARGET_VERSION NODES]

The script is killed in the middle and resumed, takes its way back, and then runs to its end. The
clients keep their own log: every confirmed message must arrive, with its routing key.
"""

import contextlib
import itertools
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

import pika
from local_cluster import start_cluster, wait_for
from single_node import LOOPBACK, resolved

STOAT, ROUTE, *REST = sys.argv[1:]
SOURCE, TARGET, SIZE = REST or ["3.13.7", "4.2.5", "3"]
SOURCE, TARGET = resolved(SOURCE), resolved(TARGET)
VHOST = "my shop/é"
ODD = "a \"b\" $(touch x) 'é'"
QUEUES = {
    "capture": {},
    # Its dead letters keep the routing key of their publish, so a shovel must keep it too.
    "retry": {"x-message-ttl": 3000, "x-dead-letter-exchange": "billing"},
    "wait": {"x-message-ttl": 3000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": ODD},
    # Its messages have a TTL of their own, which also runs in the holding queues.
    "later": {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "capture"},
    ODD: {"x-queue-mode": "lazy"},
    "export": {"x-queue-type": "classic"},
    "warehouse": {},
    "urgent": {"x-max-priority": 5},
}
BINDINGS = [
    ("billing", "payment.#", "capture"),
    ("billing", "urgent", "urgent"),
    ("billing", "export", "export"),
    ("billing", "wait", "wait"),
    ("billing", "later", "later"),
    ("delay", "", "retry"),
]
# Each exchange and routing key, with the queue and the key that its consumer must see.
ROUTES = [
    ("billing", "payment.card", "capture", "payment.card"),
    ("delay", "payment.again", "capture", "payment.again"),
    ("billing", "urgent", "urgent", "urgent"),
    ("billing", "export", "warehouse", "warehouse"),
    ("billing", "wait", ODD, ODD),
    ("billing", "later", "capture", "capture"),
    ("", ODD, ODD, ODD),
    ("", "urgent", "urgent", "urgent"),
]
HOOK = """#!/usr/bin/python3
import json, socket, sys
with socket.socket(socket.AF_UNIX) as link:
    link.connect(sys.argv[0] + ".socket")
    link.sendall(json.dumps(sys.argv[1:]).encode() + b"\\n")
    sys.exit(link.recv(1) != b"0")
"""


def create_topology(node):
    node.ctl("add_vhost", VHOST)
    node.ctl("set_permissions", "-p", VHOST, "guest", ".*", ".*", ".*")
    mirrors = {"ha-mode": "all", "ha-sync-mode": "automatic", "max-length": 100000}
    # With drop-head, the retry queues could not get at-least-once dead-lettering.
    mirrors["overflow"] = "reject-publish"
    node.ctl("set_policy", "-p", VHOST, "--apply-to", "queues", "ha", ".*", json.dumps(mirrors))
    with node.connect(VHOST) as connection:
        channel = connection.channel()
        channel.exchange_declare("billing", "topic", durable=True)
        channel.exchange_declare("delay", "fanout", durable=True)
        for name, arguments in QUEUES.items():
            channel.queue_declare(name, durable=True, arguments=arguments)
        for exchange, key, queue in BINDINGS:
            channel.queue_bind(queue, exchange, key)
    # This URI names a node, so the new cluster must get another one.
    uri = f"amqp://guest:guest@{LOOPBACK}:{node.amqp_port}/my%20shop%2F%C3%A9"
    shovel = {"src-uri": uri, "src-queue": "export", "dest-uri": uri, "dest-queue": "warehouse"}
    node.ctl("set_parameter", "-p", VHOST, "shovel", "to warehouse", json.dumps(shovel))


class Client(threading.Thread):
    """Works on the cluster that `wanted` gives, and reconnects after any error."""

    def __init__(self, wanted, begin):
        super().__init__(daemon=True)
        self.wanted, self.begin, self.current = wanted, begin, None
        self.start()

    def run(self):
        for turn in itertools.count():
            self.current = nodes = self.wanted()
            with contextlib.suppress(pika.exceptions.AMQPError, OSError):
                if nodes:
                    with nodes[turn % len(nodes)].connect(VHOST) as connection:
                        work = self.begin(connection.channel())
                        while self.wanted() is nodes and work():
                            connection.process_data_events(0.2)
            time.sleep(0.1)


class Operator:
    """Runs the clients, and does what the script asks for."""

    def __init__(self, stack, directory):
        self.stack, self.directory = stack, directory
        self.clusters = {"old": start_cluster(stack, SOURCE, int(SIZE)), None: None}
        self.consumers = self.publishers = "old"
        self.paused = {"consumers": set(), "publishers": set()}
        self.confirmed, self.received, self.refusals = set(), set(), []
        self.numbers, self.clients, self.kill_in, self.process = itertools.count(), [], None, None
        self.delay = 0.21

    def start_clients(self):
        for route in ROUTES:
            self.clients.append(Client(self.cluster_for("publishers", route), self.publisher(route)))
        for queue in {route[2] for route in ROUTES}:
            wanted = self.cluster_for("consumers", ("", queue))
            self.clients.append(Client(wanted, self.consumer(queue)))

    def cluster_for(self, role, route):
        def wanted():
            is_paused = not route[0] and route[1] in self.paused[role]
            return None if is_paused else self.clusters[getattr(self, role)]

        return wanted

    def publisher(self, route):
        def begin(channel):
            channel.confirm_delivery()

            def work():
                body = str(next(self.numbers))
                ttl = "2000" if route[1] == "later" else None
                properties = pika.BasicProperties(delivery_mode=2, expiration=ttl)
                channel.basic_publish(*route[:2], body, properties)
                self.confirmed.add((body, *route[2:]))
                return True

            return work

        return begin

    def consumer(self, queue):
        def take(channel, method, _, body):
            self.received.add((body.decode(), queue, method.routing_key))
            # Slower than the publishers, so that no queue is ever empty.
            time.sleep(self.delay)
            channel.basic_ack(method.delivery_tag)

        def begin(channel):
            try:
                channel.queue_declare(queue, durable=True, arguments=QUEUES[queue])
            except pika.exceptions.ChannelClosedByBroker as error:
                self.refusals += [error] if error.reply_code == 406 else []
                raise
            channel.basic_qos(prefetch_count=1)
            channel.basic_consume(queue, take)
            return lambda: channel.consumer_tags

        return begin

    def act(self, action, *arguments):
        verb, _, subject = action.partition("-")
        if action == "step" and arguments[0] == self.kill_in:
            self.kill_in = None
            threading.Timer(1.2, os.killpg, [self.process.pid, signal.SIGKILL]).start()
        elif verb in ("pause", "resume"):
            for role in self.paused if subject == "clients" else [subject]:
                change = set.update if verb == "pause" else set.difference_update
                change(self.paused[role], arguments[1:])
        elif action == "stop-consumers":
            self.consumers = None
        elif action in ("start-consumers", "move-publishers"):
            setattr(self, subject, arguments[0])
        elif action == "prepare-nodes":
            for node in self.clusters["old"]:
                node.conf = "\n".join(arguments)
        elif action == "build-cluster" and "new" not in self.clusters:
            self.clusters["new"] = start_cluster(self.stack, TARGET, int(SIZE), "\n".join(arguments))
        elif action == "upgrade-node":
            node = next(node for node in self.clusters["old"] if node.name == arguments[0])
            node.restart(arguments[1], node.conf)
        self.write_tools()
        wait_for(lambda: all(each.current is each.wanted() for each in self.clients), "the clients")

    def write_tools(self):
        for side, nodes in self.clusters.items():
            if nodes:
                variables = " ".join(f"{k}='{v}'" for k, v in nodes[0].environment().items())
                text = f'#!/bin/sh\np=$1; shift; exec env {variables} {nodes[0].scripts}/$p "$@"\n'
                (self.directory / side).write_text(text)
                (self.directory / side).chmod(0o700)

    def serve(self):
        (self.directory / "hook").write_text(HOOK)
        (self.directory / "hook").chmod(0o700)
        server = self.stack.enter_context(socket.socket(socket.AF_UNIX))
        server.bind(str(self.directory / "hook.socket"))
        server.listen()

        def answer():
            while True:
                with server.accept()[0] as link:
                    self.act(*json.loads(link.makefile().readline()))
                    link.sendall(b"0")

        threading.Thread(target=answer, daemon=True).start()

    def script(self, *words, hook=True):
        """Runs the script with nothing of Stoat's in reach, and returns its exit code."""
        self.write_tools()
        uris = [f"amqp://guest:guest@{LOOPBACK}:{node.amqp_port}" for node in self.clusters["old"]]
        environment = {
            "PATH": "/usr/bin:/bin",
            "OLD": f"{self.directory}/old",
            "NEW": f"{self.directory}/new",
            "OLD_URI": ",".join(uris),
            "MIGRATE_HOOK": f"{self.directory}/hook" if hook else "",
            "MIGRATE_TIMEOUT": "120",
        }
        command = ["procedure/migrate.sh", *words]
        options = {"cwd": self.directory, "stdin": subprocess.DEVNULL, "start_new_session": True}
        self.process = subprocess.Popen(command, env=environment, **options)
        return self.process.wait()

    def expect_types(self, side, kind):
        listed = self.clusters[side][0].ctl(
            "list_queues", "-p", VHOST, "name", "type", "--formatter", "json"
        )
        types = {row["name"]: row["type"] for row in json.loads(listed)}
        assert types == {name: "classic" if name == "urgent" else kind for name in QUEUES}, types


def migrate(operator):
    is_in_place = ROUTE == "in-place"
    middle, last, side = ("empty-1", "rebind-1", "old") if is_in_place else ("carry", "finish", "new")
    assert operator.script(hook=False) == 3, "without a hook or a terminal, it must stop and ask"
    operator.kill_in = middle
    assert operator.script("--until", last) == -signal.SIGKILL
    assert operator.script("--until", last) == 0
    operator.expect_types(side, "quorum")
    print("ok: the script resumed after kill -9", flush=True)
    assert operator.script("--back") == 0
    operator.expect_types("old", "classic")
    print("ok: the way back restored the classic queues", flush=True)
    assert operator.script() == 0
    operator.expect_types(side, "quorum")
    assert all(node.version == TARGET for node in operator.clusters[side])
    if is_in_place and SOURCE != TARGET:
        assert operator.script("--back") == 1, "there is no way back after an upgrade"
    elif not is_in_place:
        for node in operator.clusters["old"]:
            node.ctl("stop_app")


def main():
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="script-")))
        operator = Operator(stack, directory)
        nodes = operator.clusters["old"]
        for node in nodes:
            enable = [node.scripts / "rabbitmq-plugins", "-q", "enable", "rabbitmq_shovel"]
            subprocess.run(enable, env=node.environment(), check=True, stdout=subprocess.DEVNULL)
        create_topology(nodes[0])
        nodes[0].ctl("export_definitions", str(directory / "export.json"))
        options = ["--route", ROUTE, "--target-version", TARGET, "--nodes", SIZE]
        write = ["rehearse", "--definitions", "export.json", "--dry-run", "--output", "procedure"]
        subprocess.run([Path(STOAT).resolve(), *write, *options], cwd=directory, check=True)
        operator.serve()
        operator.start_clients()
        time.sleep(5)
        migrate(operator)
        time.sleep(3)
        operator.publishers, operator.delay = None, 0
        arrived = None
        while not operator.confirmed <= operator.received and arrived != len(operator.received):
            arrived = len(operator.received)
            time.sleep(20)
        operator.consumers = None
        lost = Counter(entry[1:] for entry in operator.confirmed - operator.received)
        keys = {entry[1:] for entry in operator.received}
        assert not lost, f"lost {lost}; the queues and keys that arrived are {keys}"
        assert len({entry[1:] for entry in operator.confirmed}) == len({r[2:] for r in ROUTES})
        assert not operator.refusals, operator.refusals[0]
        assert not list(directory.rglob("x")), "a queue's name was executed"
        print(f"ok: {ROUTE} lost none of {len(operator.confirmed)} confirmed messages")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    main()
