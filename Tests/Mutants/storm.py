"""Storms RabbitMQ 4.2.5 for a minute, with a bug planted in two of its queues.

Usage: storm.py STOAT

The storm must find the broken step in those queues, draw it, and blame no known bug for it.
Each other queue must be valid, or explained by known bugs.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True  # No __pycache__ in a checkout.

from broker import HERE, MutatedBroker
from storm_hunt import queue_names, scenario, symptoms

MUTANT, RULE = "leader_commits_alone", "minority-commit"
QUEUES = queue_names(5)
PLANTED = QUEUES[1:3]


def run_night(stoat, directory):
    """Returns the run's directory, and the explanations of its findings."""
    broker = MutatedBroker("4.2.5", HERE / "quorum_mutants.erl", directory)
    broker.assign(dict.fromkeys(PLANTED, MUTANT))
    storms, night, store = directory / "storm.yaml", directory / "night.yaml", directory / "store"
    storms.write_text(scenario(len(QUEUES), storms=2, seconds=17))
    options = {"rabbitmq-home": str(broker.home), "queue-types": "quorum", "no-control": True}
    night.write_text(json.dumps({"seeds": [1], "options": options, "matrix": {"scenario": [str(storms)]}}))
    result = subprocess.run([stoat, "nightly", night, "--store", store], capture_output=True, text=True, check=False)
    assert result.returncode == 1, result.stdout + result.stderr
    records = [json.loads(path.read_text()) for path in store.glob("latest/records/*.json")]
    (record,) = [each for each in records if each["run"]["purpose"] == "fresh"]
    return store / "latest/runs" / record["directory"], record["outcome"]["explanations"]


def main(stoat, directory):
    run, explanations = run_night(stoat, directory)
    queues = json.loads((run / "results.json").read_text())["run"]["queues"]
    found = {queue["name"]: symptoms(queue) for queue in queues}
    assert [name for name in found if RULE in found[name]] == PLANTED, found

    explained = {cause["queue"] for each in explanations for cause in each.get("queues", []) if cause["explained"]}
    left = [queue["name"] for queue in queues if queue["verdict"] != "valid" and queue["name"] not in explained]
    assert left == PLANTED, (left, found)

    page = (run / "report.html").read_text()
    assert page.count('aria-label="Steps of the replicas"') >= len(PLANTED)
    assert "ran a storm, which shortened" in page
    print(f"ok: caught {MUTANT} in {len(PLANTED)} of {len(queues)} queues; {len(explained)} others met known bugs")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        main(sys.argv[1], Path(scratch))
