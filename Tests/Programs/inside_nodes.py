#!/usr/bin/python3
"""Tests what Stoat does inside a RabbitMQ node against its logs, its files and its clients.

    inside_nodes.py STOAT CASE
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

ACTIONS = """
name: actions
summary: Hold, crash and kill at a call, and wait for a call that never comes.
nodes: 1
workload: {name: queue, set: {publish-interval: 50ms}}
tail: 2s
steps:
  - {at: 1s, fault: hold-at-call, target: n1, function: "ra_log_wal:complete_batch/1", hold-for: 1500ms}
  - {at: 1s, fault: kill-at-call, target: n1, function: "rabbit_fifo:make_purge", timeout: 1s, optional: true}
  - {at: 2s, fault: start, target: step 1, optional: true}
  - {at: 3s500ms, fault: crash-at-call, target: n1, function: "rabbit_fifo:complete_and_checkout/6"}
  - {at: 5s, fault: kill-at-call, target: n1, function: "ra_log_wal:complete_batch/1"}
  - {at: 5s1ms, fault: start, target: n1}
  # Only Stoat's own polls call this.
  - {at: 1s, fault: hold-at-call, target: n1, function: "erl_eval:eval_str", timeout: 2s, optional: true}
"""

GROWTH = """
name: growth
summary: Consume large messages, fewer than RabbitMQ 4.0 needs for a checkpoint.
nodes: 1
workload: {name: queue, set: {publish-interval: 20ms, payload-min-bytes: 300000, payload-max-bytes: 300000}}
load: 3s
steps: []
"""


class Case:
    def __init__(self, stoat, directory):
        self.stoat, self.directory = stoat, directory
        self.latest = directory / "runs/latest"

    def run(self, *words, exits):
        result = subprocess.run([self.stoat, *words], cwd=self.directory, capture_output=True, text=True, check=False)
        text = " ".join((result.stdout + result.stderr).split())
        assert result.returncode == exits, f"{words}: exit code {result.returncode}: {text}"
        return text

    def compare(self, scenario, *options, exits):
        if "\n" in scenario:
            (self.directory / "s.yaml").write_text(scenario)
            scenario = "s.yaml"
        return self.run("compare", "--rabbitmq", "4.0.5", "--scenario", scenario, "--no-control", *options, exits=exits)

    def history(self):
        self.run("export", "runs/latest", "history.jsonl", exits=0)
        return [json.loads(line) for line in (self.directory / "history.jsonl").read_text().splitlines()]


def actions(case):
    misspelt = ACTIONS.replace("checkout/6", "checkout/5")
    assert "it has rabbit_fifo:complete_and_checkout/6" in case.compare(misspelt, "--queue-types", "quorum", exits=65)

    case.compare(ACTIONS, "--queue-types", "quorum", exits=0)
    events = case.history()
    faults = [event for event in events if event.get("event") == "fault"]
    stages = {event["fault"]: event["stage"] for event in faults}
    assert stages == {step: "skipped" if step in (1, 2, 6) else "proved" for step in range(7)}, faults
    began, ended = (event["at"] for event in faults if event["fault"] == 0)
    confirms = [event["at"] for event in events if event.get("answer") == "confirmed"]
    assert ended - began > 1.3e9
    assert not [at for at in confirms if began + 0.2e9 < at < began + 1.2e9], "the log writer was not held"
    assert [at for at in confirms if ended < at < ended + 1e9], "the log writer was not released"
    log = (case.latest / "nodes/n1/logs/r1@n1.log").read_text()
    victim = re.search(r"Failpoint 3 holds (\S+)", log)[1]
    assert re.search(rf"reason: killed\n.*offender: \[\{{pid,{re.escape(victim)}", log), log[-3000:]
    assert log.count("Server startup complete") == 2
    assert not (case.latest / "states").exists(), "a run that passes keeps no states"
    case.run("verify", "runs/latest", exits=0)


def late_reply(case):
    case.compare("channel-late-reply", "--queue-types", "stream", exits=1)
    states = (case.latest / "states/n1.txt").read_text()
    assert all(part in states for part in ("% queue 0:\n", ", replica <", ", coordinator <", "{stream_client,"))
    assert "STO2" not in states and "83,84,79,50" not in states, "the states have a message body"


def disk(case):
    text = case.compare(GROWTH, "--queue-types", "quorum", "--keep-data", exits=0)
    assert "disk space or dead letters were kept" in text.lower(), text
    (replica,) = json.loads((case.latest / "storage.json").read_text())["replicas"]
    on_disk = sum(path.stat().st_size for path in case.latest.glob("nodes/n1/data/**/quorum/**/*.segment"))
    assert 16 << 20 < replica["segment_bytes"] <= on_disk < replica["segment_bytes"] * 1.05, (replica, on_disk)
    case.run("verify", "runs/latest", exits=0)
    assert "is empty, but keeps" in case.run("check", "runs/latest", "--checker", "disk-space", exits=1)


def table(_):
    """Each installed version from 3.10 on has every function of the search's table."""
    source = (ROOT / "Sources/App/Generation/Faults/FailpointDraws.swift").read_text()
    points = ", ".join("{%s, %s, %s}" % point for point in re.findall(r'"(\w+):(\w+)/(\d+)"', source))  # noqa: UP031
    assert points.count("{") > 20
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "stoat"
    homes = [home for home in cache.glob("rabbitmq-*") if not re.match(r"rabbitmq-3\.[89]\.", home.name)]
    assert homes
    missing = f"[P || {{M, F, A}} = P <- [{points}], not lists:member({{F, A}}, M:module_info(functions))]"
    for home in homes:
        command = [home / "erlang/bin/erl", "-noshell", "-eval", f'io:format("~p", [{missing}]), halt().']
        environment = {**os.environ, "ERL_LIBS": str(home / "home/plugins")}
        output = subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout
        assert output.split()[-1] == "[]", f"{home.name} lacks {output}"


if __name__ == "__main__":
    cases = {"actions": actions, "late-reply": late_reply, "disk": disk, "table": table}
    with tempfile.TemporaryDirectory(prefix="inside-") as path:
        cases[sys.argv[2]](Case(Path(sys.argv[1]).resolve(), Path(path)))
    print("ok:", sys.argv[2])
