#!/usr/bin/python3
"""Follows the steps of docs/migrating.md on one node, with a retry queue and a shovel.

    migration_steps.py STOAT [SOURCE_VERSION TARGET_VERSION]

Every confirmed message must arrive, and clients must be able to declare their queues as before.
As a control, deleting a queue as soon as it is empty must lose messages.
"""

import json
import sys
import time

import pika
from proposals import propose
from single_node import Node

STOAT, SOURCE, TARGET = [*sys.argv[1:], "3.13.7", "4.2.5"][:3]
PLUGINS = ["rabbitmq_shovel"]
COUNT = 100
QUEUES = {
    "capture": {},
    "retry": {
        "x-message-ttl": 15000,
        "x-dead-letter-exchange": "billing",
        "x-dead-letter-routing-key": "capture",
    },
    "export": {"x-queue-type": "classic"},
    "warehouse": {},
    "urgent": {"x-max-priority": 5},
}
MOVING = ["capture", "retry", "export", "warehouse"]
SHOVEL = {
    "src-uri": "amqp://",
    "src-queue": "export",
    "dest-uri": "amqp://",
    "dest-queue": "warehouse",
}


def declare(node):
    """What the unchanged clients do when they start."""
    channel = node.connect().channel()
    channel.confirm_delivery()
    channel.exchange_declare("events", "fanout", durable=True)
    channel.exchange_declare("billing", "direct", durable=True)
    for name, arguments in QUEUES.items():
        channel.queue_declare(name, durable=True, arguments=arguments)
    return channel


def start_shovel(node):
    node.ctl("set_parameter", "shovel", "to-warehouse", json.dumps(SHOVEL))


def install(node):
    node.ctl("set_policy", "ha", ".*", '{"ha-mode": "all"}')
    channel = declare(node)
    channel.exchange_bind("billing", "events")
    for name in ("capture", "retry", "export"):
        channel.queue_bind(name, "billing", name)
    start_shovel(node)


def publish(node):
    channel = declare(node)
    for number in range(COUNT):
        for key in ("retry", "export"):
            properties = pika.BasicProperties(delivery_mode=2)
            channel.basic_publish("events", key, f"{key}{number}".encode(), properties)
    channel.connection.close()


def column(node, name):
    rows = json.loads(node.ctl("list_queues", "name", name, "--formatter", "json"))
    return {row["name"]: row[name] for row in rows}


def consume_until_empty(node):
    """Step 3: all queues must be empty twice, because counts can be 5 s old."""
    received, channel, empty = set(), node.connect().channel(), 0
    for name in ("capture", "warehouse"):
        channel.basic_consume(name, lambda *delivery: received.add(delivery[3]), auto_ack=True)
    while empty < 2:
        channel.connection.sleep(6)
        empty = 0 if any(column(node, "messages").values()) else empty + 1
    channel.connection.close()
    return received


def load(node, proposal):
    file = node.directory / "quorum-definitions.json"
    file.write_text(json.dumps(proposal))
    node.ctl("import_definitions", str(file))


def check_moved(node):
    assert column(node, "type") == dict.fromkeys(MOVING, "quorum") | {"urgent": "classic"}
    bindings = json.loads(node.ctl("list_bindings", "--formatter", "json"))
    assert sum(row["source_name"] != "" for row in bindings) == 4, bindings
    start_shovel(node)
    publish(node)
    assert len(consume_until_empty(node)) == 2 * COUNT


def in_place(node, proposal, settings):
    node.ctl("eval", "application:set_env(rabbit, quorum_relaxed_checks_on_redeclaration, true).")
    load(node, proposal)
    assert set(column(node, "policy").values()) == {"ha"}, "the import has removed mirrors"
    publish(node)
    assert len(consume_until_empty(node)) == 2 * COUNT
    node.ctl("clear_parameter", "shovel", "to-warehouse")
    for name in MOVING:
        node.ctl("delete_queue", name, "--if-empty", "--if-unused")
    time.sleep(5)
    load(node, proposal)
    check_moved(node)
    node.ctl("enable_feature_flag", "all")
    node.restart(TARGET, settings)
    check_moved(node)


def too_early(node):
    publish(node)
    node.ctl("delete_queue", "capture")
    time.sleep(17)
    declare(node).queue_bind("capture", "billing", "capture")
    assert len(consume_until_empty(node)) == COUNT


def quorum_by_default(node):
    """The last step, once no durable classic queue is left."""
    node.ctl("delete_queue", "urgent")
    del QUEUES["urgent"]
    node.ctl("update_vhost_metadata", "/", "--default-queue-type", "quorum")
    declare(node).queue_declare("later", durable=True)
    assert set(column(node, "type").values()) == {"quorum"}


def main():
    with Node(SOURCE, plugins=PLUGINS) as node:
        install(node)
        proposal, trial = propose(STOAT, node.api("definitions"), SOURCE, TARGET)
        settings = "\n".join(trial["settings"])
        assert trial["outcome"] == "verified" and trial["quorum_default_vhosts"] == [], trial
        too_early(node)
        print("ok: deleting an empty queue loses its retries", flush=True)
        in_place(node, proposal, settings)
        print("ok: in place", flush=True)
    with Node(TARGET, settings, PLUGINS) as node:
        load(node, proposal)
        check_moved(node)
        quorum_by_default(node)
        print("ok: new cluster", flush=True)


main()
