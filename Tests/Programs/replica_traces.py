#!/usr/bin/python3
"""Traces two quorum queues through a node's crash, and compares the traces with the clients' history.

    replica_traces.py STOAT VERSION

Before RabbitMQ 4.1.1, the replicas of the queue with 48 consumers diverge, and those of the queue
with 12 do not. This program reads the traces and the history itself.
"""

import json
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

SCENARIO = """
name: diverge
summary: Kill a follower of two queues whose consumers hold messages.
groups:
  - types: [quorum]
    workload: {name: queue, set: {consumers-per-node: 16, publish-interval: 50ms, hold: 2s}}
  - types: [quorum]
    workload: {name: queue, set: {consumers-per-node: 4, publish-interval: 100ms, hold: 200ms}}
tail: 4s
steps:
  - {at: 4s, fault: kill, target: n3}
  - {after: 2s, fault: start, target: n3}
"""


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


def main(stoat, version, directory):
    def run(*words):
        return subprocess.run([stoat, *words], cwd=directory, capture_output=True, text=True, check=False)

    (directory / "s.yaml").write_text(SCENARIO)
    result = run("compare", "--rabbitmq", version, "--scenario", "s.yaml", "--trace", "--no-control")
    assert result.returncode == 1, result.stdout + result.stderr
    latest = directory / "runs/latest"
    many, few = json.loads((latest / "results.json").read_text())["run"]["queues"]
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

    assert run("verify", "runs/latest").returncode == 0
    (latest / "traces/n2.tsv").unlink()
    result = run("verify", "runs/latest")
    assert result.returncode == 65, result.stdout
    assert "is held, but the plan and the history give unknown" in result.stdout, result.stdout
    print("ok:", witness)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="traces-") as path:
        main(Path(sys.argv[1]).resolve(), sys.argv[2], Path(path))
