#!/usr/bin/python3
"""Traces three quorum queues through a node's crash, and compares the traces with the clients' history.

    replica_traces.py STOAT VERSION

Before RabbitMQ 4.1.1, the replicas of the queue with 48 consumers diverge, and those of the queue
with 12 do not. The third queue loses its backlog to a purge that Stoat knows nothing about. This
program reads the traces and the history itself.
"""

import json
import re
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path

import pika

SCENARIO = """
name: diverge
summary: Kill a follower of queues whose consumers hold messages.
groups:
  - types: [quorum]
    workload: {name: queue, set: {consumers-per-node: 16, publish-interval: 50ms, hold: 2s}}
  - types: [quorum]
    workload: {name: queue, set: {consumers-per-node: 4, publish-interval: 100ms, hold: 200ms}}
  - types: [quorum]
    workload: {name: queue, set: {consumers-per-node: 1, prefetch: 1, publish-interval: 50ms, hold: 80ms}}
tail: 4s
steps:
  - {at: 4s, fault: kill, target: n3}
  - {after: 2s, fault: start, target: n3}
"""
PURGED = "stoat.diverge.g2.quorum"


def read_traces(run):
    """By queue and node: the message that each index enqueued, and the indexes that were removed."""
    enqueued, removed = defaultdict(dict), defaultdict(set)
    for path in sorted(run.glob("traces/*.tsv")):
        names = {}
        for fields in (line.split("\t") for line in path.read_text().splitlines()):
            if fields[1:2] == ["queue"]:
                names[fields[2]] = fields[4]
            elif len(fields) == 10:
                replica = names[fields[2]], path.stem
                removed[replica].update(int(index) for index in fields[8].split(",") if index.isdigit())
                if fields[1] in ("enqueue", "requeue"):
                    enqueued[replica][int(fields[3])] = "{}.{}".format(*divmod(int(fields[9]), 1 << 32))
    return enqueued, removed


def read_history(path):
    """By queue: the messages that were published, confirmed and delivered."""
    header, *events = map(json.loads, path.read_text().splitlines())
    names = {queue["id"]: queue["name"] for queue in header["queues"]}
    seen = defaultdict(lambda: defaultdict(set))
    publishes = {}
    for event in events:
        if event.get("action") == "publish":
            publishes[event["op"]] = event
            seen[names[event["queue"]]]["published"].add(event["message"])
        elif event.get("answer") == "confirmed":
            publish = publishes[event["op"]]
            seen[names[publish["queue"]]]["confirmed"].add(publish["message"])
        elif event.get("event") == "delivered":
            seen[names[event["queue"]]]["delivered"].add(event["message"])
    return seen


def purge_backlog(process, directory):
    """Purges the third queue once it has a backlog, and returns the number of messages that RabbitMQ removed."""
    while process.poll() is None:
        time.sleep(0.2)
        try:
            (path,) = directory.glob("runs/2*/nodes/n1/config/rabbitmq.conf")
            settings = dict(re.findall(r"(?m)^(\S+) = (\S+)$", path.read_text()))
            port = next(value for key, value in settings.items() if key.startswith("listeners.tcp."))
            login = pika.PlainCredentials(settings.get("default_user", "guest"), settings.get("default_pass", "guest"))
            address = pika.ConnectionParameters("127.0.0.1", int(port.split(":")[-1]), credentials=login)
            with pika.BlockingConnection(address) as connection:
                channel = connection.channel()
                if channel.queue_declare(PURGED, passive=True).method.message_count >= 10:
                    return channel.queue_purge(PURGED).method.message_count
        except (ValueError, StopIteration, pika.exceptions.AMQPError):
            continue  # The node is still starting.
    return 0


def compare_losses(queue, seen, enqueued, removed, count):
    """The clients, the replicas and RabbitMQ's answer to the purge agree on what was lost."""
    purged = {message for index, message in enqueued.items() if index not in removed}
    assert len(purged) == count > 0, (purged, count)
    assert seen["confirmed"] - seen["delivered"] == purged & seen["confirmed"]
    loss = next(each for each in queue["findings"] if each["guarantee"] == "at-least-once")
    assert loss["violations"] == len(purged & seen["confirmed"]), loss
    located = r"n1, n2(, n3)? removed it at Raft index \d+ with \S*purge"
    assert loss["witnesses"] and all(re.search(located, each["text"]) for each in loss["witnesses"]), loss


def main(stoat, version, directory):
    def run(*words):
        return subprocess.run([stoat, *words], cwd=directory, capture_output=True, text=True, check=False)

    (directory / "s.yaml").write_text(SCENARIO)
    command = [stoat, "compare", "--rabbitmq", version, "--scenario", "s.yaml", "--trace", "--no-control"]
    with (directory / "output").open("w") as output:
        process = subprocess.Popen(command, cwd=directory, stdout=output, stderr=output)
        purged_count = purge_backlog(process, directory)
    assert process.wait() == 1, (directory / "output").read_text()
    latest = directory / "runs/latest"
    many, few, purged = json.loads((latest / "results.json").read_text())["run"]["queues"]
    findings = [
        next(each for each in queue["findings"] if each["guarantee"] == "state-machine-safety")
        for queue in (many, few)
    ]
    assert [each["judgement"] for each in findings] == ["violated", "held"], findings
    witness = findings[0]["witnesses"][0]["text"]
    assert "same command, different state" in witness and "noconnection" in witness, witness

    assert run("export", "runs/latest", "history.jsonl").returncode == 0
    history, (enqueued, removed) = read_history(directory / "history.jsonl"), read_traces(latest)
    for queue in (many["name"], few["name"]):
        seen, applied = history[queue], set(enqueued[queue, "n1"].values())
        assert len(seen["confirmed"]) > 100
        assert seen["confirmed"] | seen["delivered"] <= applied <= seen["published"], queue
    # The drained queue that has not diverged has removed exactly what it has enqueued.
    assert set(enqueued[few["name"], "n1"]) == removed[few["name"], "n1"]
    compare_losses(purged, history[PURGED], enqueued[PURGED, "n1"], removed[PURGED, "n1"], purged_count)

    assert run("verify", "runs/latest").returncode == 0
    (latest / "traces/n2.tsv").unlink()
    result = run("verify", "runs/latest")
    assert result.returncode == 65, result.stdout
    assert "is held, but the plan and the history give unknown" in result.stdout, result.stdout
    print("ok:", witness)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="traces-") as path:
        main(Path(sys.argv[1]).resolve(), sys.argv[2], Path(path))
