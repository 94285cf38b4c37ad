#!/usr/bin/python3
"""Tests how migrate.sh repairs what a partition has broken, on three nodes of RabbitMQ 3.13.7.

    script_repairs.py

A former leader returns with entries that nobody else has, until a replica stalls (rabbitmq/ra#508).
The script must replace those replicas and no other, and start a lost transfer again.
"""

import contextlib
import itertools
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pika
from local_cluster import start_cluster, wait_for

ASSETS = Path(__file__).resolve().parents[2] / "Sources/App/Migration/Procedures/Assets"
NAMES = [f"q{number}" for number in range(4)]
QUORUM = {"x-queue-type": "quorum"}


def evaluate(node, code):
    return node.ctl("eval", code).strip()


def script(node, command):
    """Starts one of the script's commands."""
    text = f"""set -euo pipefail
        for part in {ASSETS}/*.sh; do . "$part"; done
        erlang_loader() {{ cat {ASSETS}/stoat_loader.erl; }}
        erlang_modules() {{ cat {ASSETS}/*.erl; }}
        procedure=repairs steps=(check)
        run_steps() {{ {command}; }}
        main"""
    environment = node.environment() | {"MIGRATE_TIMEOUT": "90", "MIGRATE_STATE": node.directory}
    environment["PATH"] = f"{node.scripts}:{environment['PATH']}"
    return subprocess.Popen(["bash", "-c", text], env=environment, stdout=subprocess.PIPE, text=True)


def finish(process):
    output = process.communicate()[0]
    assert process.returncode == 0, output
    return output


def set_link(first, others, is_up):
    for other in others:
        cookie = "erlang:get_cookie()" if is_up else "wrong"
        action = "net_adm:ping" if is_up else "erlang:disconnect_node"
        evaluate(first, f"N = '{other.name}', erlang:set_cookie(N, {cookie}), {action}(N).")


def depths(node):
    """How many messages each replica on this node holds."""
    query = (
        "[{N, element(2, element(2, ra:local_query({element(1, amqqueue:get_pid(Q)), node()}, "
        "fun rabbit_fifo:query_messages_total/1)))} || Q <- rabbit_amqqueue:list(), "
        "{_, _, _, N} <- [amqqueue:get_name(Q)]]."
    )
    return dict(re.findall(r'<<"([^"]+)">>,\s*(\d+)', evaluate(node, query)))


def publish(node, queues, label):
    """Returns the confirmed messages."""
    messages = {(queue, f"{label}{number}".encode()) for queue in queues for number in range(100)}
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for queue, body in messages:
            channel.basic_publish("", queue, body, pika.BasicProperties(delivery_mode=2))
    return messages


def stall_replicas(queues, first, *others):
    """The first node replicates a burst without hearing back, and then takes more on its own."""
    connection = first.connect()
    # A channel may have 32 unconfirmed messages per queue.
    channels = [connection.channel() for _ in range(7)]

    def send(count, channels):
        for channel, queue, _ in itertools.product(channels, queues, range(count)):
            channel.basic_publish("", queue, "unconfirmed")
        connection.sleep(1)

    send(1, channels)
    for node in others:
        evaluate(node, "sys:suspend(ra_log_wal).")
    send(25, channels[1:])
    set_link(first, others, is_up=False)
    send(25, channels[:1])
    for node in others:
        evaluate(node, "sys:resume(ra_log_wal).")
    confirmed = publish(others[0], queues, "confirmed")
    set_link(first, others, is_up=True)
    time.sleep(2)
    # This ends the partition of the metadata, but does not help the replicas.
    for node in (first, *others):
        if node is first or evaluate(node, "rabbit_node_monitor:partitions().") != "[]":
            node.restart(node.version)
    return confirmed


def read(node, queues):
    messages = set()
    with node.connect() as connection:
        for queue in queues:
            for method, _, body in connection.channel().consume(queue, True, inactivity_timeout=2):
                if method is None:
                    break
                messages.add((queue, body))
    return messages


def check_stalled_replicas(nodes):
    first, second, _ = nodes
    queues = [f"migration.backlog.{name}" for name in NAMES]
    finish(script(first, f"create_holding_queues / {' '.join(NAMES)}"))
    for queue in queues:
        replica = f"{{'%2F_{queue}', node()}}"
        evaluate(first, f"ra:transfer_leadership({replica}, {replica}).")
    confirmed = stall_replicas(queues, *nodes)
    time.sleep(5)
    own, theirs = depths(first), depths(second)
    stalled = {queue for queue in own if own[queue] != theirs[queue]}
    assert stalled, "no replica has stalled"
    output = finish(script(first, f"restore_queues / {' '.join(NAMES)}"))
    assert "waiting" in output, f"no transfer was served by a stalled replica: {output}"
    replaced = set(re.findall(f"stalled replica of (.*) in / on {first.name}", output))
    assert replaced == stalled and output.count("stalled replica") == len(stalled), output
    wait_for(lambda: depths(first) == depths(second), "the replicas to agree")
    assert {(queue.split(".")[-1], body) for queue, body in confirmed} <= read(first, NAMES)
    print(f"ok: replaced {len(stalled)} stalled replicas, and lost none of {len(confirmed)}")


def check_interrupted_replacement(first, second):
    """The script was killed after it had removed a replica."""
    place = f'<<"/">>, <<"{NAMES[1]}">>'
    marker = f"#{{replica => {{{{{place}}}, '{second.name}'}}}}"
    evaluate(first, f"put(options, #{{mode => old}}), stoat_record:store({marker}).")
    evaluate(first, f"ok = rabbit_quorum_queue:delete_member({place}, '{second.name}').")
    assert NAMES[1] in finish(script(first, "replace_stalled_replicas"))
    wait_for(lambda: depths(first) == depths(second), "the replica")
    assert evaluate(first, "stoat_record:fetch(replica).") == "none"
    print("ok: finished an interrupted replacement")


def check_lost_transfer(node):
    name = NAMES[0]
    confirmed = publish(node, [name], "again")
    with node.connect() as connection:
        # It keeps the messages from the transfer, until that is gone.
        connection.channel().basic_consume(name, lambda *_: None)
        process = script(node, f"empty_queues / {name}")
        wait_for(lambda: "migrate.sh" in node.ctl("list_consumers"), "the transfer")
        evaluate(node, "[amqp_connection:close(Pid) || Pid <- stoat_keeper:connections()].")
    assert "stalled" not in finish(process)
    moved = read(node, [f"migration.backlog.{name}"])
    assert {body for _, body in confirmed} == {body for _, body in moved}
    print("ok: started a lost transfer again")


def main():
    with contextlib.ExitStack() as stack:
        # The movers run on the node with the first name, which must have the stalled replicas.
        nodes = sorted(start_cluster(stack, "3.13.7", 3, conf=""), key=lambda node: node.name)
        with nodes[0].connect() as connection:
            for name in NAMES:
                connection.channel().queue_declare(name, durable=True, arguments=QUORUM)
        check_stalled_replicas(nodes)
        check_interrupted_replacement(*nodes[:2])
        check_lost_transfer(nodes[0])


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    main()
