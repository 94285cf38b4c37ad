#!/usr/bin/python3
"""Checks on RabbitMQ that an export and its proposal route alike.

    proposal_routes.py STOAT SOURCE_VERSION TARGET_VERSION TOPOLOGIES [SEED]

Each generated topology is a virtual host on a node of the source version. A node of the target
version imports Stoat's proposal for that node's export. Both get the same messages, and every
first delivery is rejected, so that dead letters are compared too.
"""

import random
import sys
import time
import urllib.parse
from collections import Counter

import pika
from proposals import propose
from single_node import Node, resolved

WORDS = ["a", "b", "c"]
HEADERS = {"kind": ["x", "y"], "size": [1, 2], "urgent": [True, False]}
BUILT_IN = {"amq.topic": "topic", "amq.headers": "headers", "amq.fanout": "fanout"}


def key(draw, words=WORDS):
    return ".".join(draw.choices(words, k=draw.randint(1, 2)))


def headers(draw):
    return {name: draw.choice(HEADERS[name]) for name in draw.sample(list(HEADERS), 2)}


def binding(draw, source, kind, destination, is_to_queue):
    arguments = headers(draw) | {"x-match": draw.choice(["all", "any"])}
    return {
        "source": source,
        "destination": destination,
        "destination_type": "queue" if is_to_queue else "exchange",
        "routing_key": key(draw, [*WORDS, "*", "#"] if kind == "topic" else WORDS),
        "arguments": arguments if kind == "headers" else {},
    }


def queue(draw, name, exchanges, queues):
    arguments = draw.choice(
        [{}] * 4 + [{"x-queue-type": "quorum"}, {"x-max-priority": 5}, {"x-queue-mode": "lazy"}]
    ).copy()
    if draw.random() < 0.5:
        target = draw.choice([*exchanges, ""])
        arguments["x-dead-letter-exchange"] = target
        if not target or draw.random() < 0.5:
            arguments["x-dead-letter-routing-key"] = key(draw) if target else draw.choice(queues)
    is_durable = "x-queue-type" in arguments or draw.random() < 0.9
    return {"name": name, "durable": is_durable, "auto_delete": False, "arguments": arguments}


def policies(draw, exchanges, has_mirrors):
    """A policy with only ha-mode still hides those of lower priority."""
    made = []
    for priority in range(draw.randint(1, 4)):
        definition = draw.choice(
            [
                {},
                {"alternate-exchange": draw.choice(exchanges)},
                {"dead-letter-exchange": draw.choice(exchanges)},
                {"dead-letter-exchange": draw.choice(exchanges), "dead-letter-routing-key": "a"},
            ]
        )
        if has_mirrors and (not definition or draw.random() < 0.6):
            definition["ha-mode"] = "all"
        made.append(
            {
                "name": f"p{priority}",
                "priority": priority,
                "pattern": draw.choice([".*", "[01]$", "[135]$", "^q", "^e"]),
                "apply-to": draw.choice(["all", "all", "queues", "exchanges"]),
                "definition": definition or {"max-length": 100000},
            }
        )
    return made


def topology(draw, has_mirrors):
    types = {f"e{n}": draw.choice(["direct", "topic", "fanout", "headers"]) for n in range(6)}
    names, queues = list(types), [f"q{n}" for n in range(6)]
    made = {
        "exchanges": [
            {
                "name": name,
                "type": kind,
                "durable": True,
                "auto_delete": False,
                "internal": False,
                "arguments": draw.choice([{}, {}, {"alternate-exchange": draw.choice(names)}]),
            }
            for name, kind in types.items()
        ],
        "queues": [queue(draw, name, names, queues) for name in queues],
        "policies": policies(draw, names, has_mirrors),
        "bindings": [],
    }
    types |= BUILT_IN
    for destination in draw.choices(names, k=6) + draw.choices(queues, k=10):
        source = draw.choice(list(types))
        made["bindings"].append(
            binding(draw, source, types[source], destination, destination in queues)
        )
    probes = [(name, key(draw), headers(draw)) for name in types for _ in range(6)]
    return made, probes


class Delivery:
    """What the queues of one virtual host have delivered: (queue, probe, times dead-lettered)."""

    def __init__(self, node, vhost, queues, probes):
        everything = {"configure": ".*", "write": ".*", "read": ".*"}
        node.api(f"permissions/{urllib.parse.quote(vhost, safe='')}/guest", "PUT", everything)
        self.connection = node.connect(vhost)
        self.seen = Counter()
        channel = self.connection.channel()
        channel.confirm_delivery()
        for number, (exchange, routing_key, table) in enumerate(probes):
            properties = pika.BasicProperties(headers=table, delivery_mode=2)
            channel.basic_publish(exchange, routing_key, str(number).encode(), properties)
        for name in queues:
            channel.basic_consume(name, self.receive, consumer_tag=name)

    def receive(self, channel, method, properties, body):
        is_dead = "x-death" in properties.headers
        self.seen[method.consumer_tag, int(body), is_dead] += 1
        if is_dead:
            channel.basic_ack(method.delivery_tag)
        else:
            channel.basic_reject(method.delivery_tag, requeue=False)


def settle(deliveries):
    """Serves all connections until none has received anything for three seconds."""
    total, since = -1, time.monotonic()
    while time.monotonic() - since < 3:
        for delivery in deliveries:
            delivery.connection.process_data_events(0)
        time.sleep(0.02)
        now = sum(delivery.seen.total() for delivery in deliveries)
        if now != total:
            total, since = now, time.monotonic()


def deliver(node, cases):
    deliveries = [
        Delivery(node, vhost, [entry["name"] for entry in made["queues"]], probes)
        for vhost, (made, probes) in cases.items()
    ]
    settle(deliveries)
    return [delivery.seen for delivery in deliveries]


def main(stoat, source, target, count, seed="1"):
    source = resolved(source)
    draw = random.Random(int(seed))
    cases = {f"v/{n} é": topology(draw, source.startswith("3.")) for n in range(int(count))}
    definitions = {"vhosts": [{"name": vhost} for vhost in cases]}
    for section in ("exchanges", "queues", "policies", "bindings"):
        definitions[section] = [
            entry | {"vhost": vhost} for vhost, (made, _) in cases.items() for entry in made[section]
        ]
    with Node(source) as node:
        node.api("definitions", "POST", definitions)
        export = node.api("definitions")
        before = deliver(node, cases)
    proposal, trial = propose(stoat, export, source, target)
    with Node(target, "\n".join(trial.get("settings", []))) as node:
        node.api("definitions", "POST", proposal)
        types = Counter(row["type"] for row in node.api("queues?disable_stats=true"))
        after = deliver(node, cases)
    different = 0
    for vhost, old, new in zip(cases, before, after, strict=True):
        if old != new:
            different += 1
            print(f"{vhost}: missing {list(old - new)[:5]}, extra {list(new - old)[:5]}")
    seen = sum(before, Counter())
    dead = sum(number for (_, _, is_dead), number in seen.items() if is_dead)
    print(
        f"{len(cases) - different} of {len(cases)} topologies route alike from {source} to "
        f"{target}: {seen.total()} deliveries, {dead} of them dead letters; {dict(types)}"
    )
    assert not different and 0 < dead < seen.total() and types["quorum"] >= trial["queues"] > 0
    assert trial["outcome"] == "verified" and trial["probes"] > 0, trial["details"]


main(*sys.argv[1:])
