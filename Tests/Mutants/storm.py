"""Storms RabbitMQ 4.2.5 for a minute, with a bug planted in two of its queues.

Usage: storm.py STOAT

The storm must find the broken step in those queues and draw it, and find that step in no other queue.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from broker import HERE, MutatedBroker

MUTANT, RULE = "leader_commits_alone", "minority-commit"
PLANTED = ["stoat.minute.quorum-2", "stoat.minute.quorum-3"]
SCENARIO = """
name: minute
summary: Two storms, each with its calm period.
workload: {name: queue, set: {publish-interval: 300ms, prefetch: 4, hold: 20ms}}
queues: 6
deadlines: {drain: 15s}
tail: 13s
steps:
  - {at: 2s, fault: storm, for: 17s}
  - {after: 30s, fault: storm, for: 17s}
"""


def broken_rules(queue):
    witnesses = [witness for finding in queue["findings"] for witness in finding["witnesses"]]
    return {witness["raft_failure"] for witness in witnesses if "raft_failure" in witness}


def main(stoat, directory):
    broker = MutatedBroker("4.2.5", HERE / "quorum_mutants.erl", directory)
    broker.assign(dict.fromkeys(PLANTED, MUTANT))
    scenario = directory / "minute.yaml"
    scenario.write_text(SCENARIO)
    options = ["--rabbitmq-home", broker.home, "--queue-types", "quorum", "--no-control", "--runs-directory", directory]
    command = [stoat, "compare", "--scenario", scenario, *options]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 1, result.stdout + result.stderr

    (results,) = directory.glob("2*/results.json")
    rules = {queue["name"]: broken_rules(queue) for queue in json.loads(results.read_text())["run"]["queues"]}
    assert [name for name, broken in rules.items() if RULE in broken] == PLANTED, rules
    page = results.with_name("report.html").read_text()
    assert page.count('aria-label="Steps of the replicas"') >= len(PLANTED)
    assert "ran a storm, which shortened" in page
    print(f"ok: caught {MUTANT} in {len(PLANTED)} of {len(rules)} queues")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        main(sys.argv[1], Path(scratch))
