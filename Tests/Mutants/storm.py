"""Storms RabbitMQ 4.2.5 for a minute, with a bug planted in two of its queues.

Usage: storm.py STOAT

The storm must find the broken step in those queues, draw it, and blame no known bug for it.
Each other queue must be valid, or explained by known bugs. This release has rare bugs without a label, so one
such queue gets a second storm, unless it lost a message or broke a rule of Raft.
"""

import json
import shutil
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
NEVER_REPEATED = {"at-least-once", "state-machine-safety"}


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


def violations(queue):
    return [each for each in queue["findings"] if each["judgement"] == "violated"]


def is_explained(queue, explanations):
    """An explanation lists its queues only if several show the finding."""
    # Any crash violates clean-logs in every queue, so its explanation says nothing about this one.
    deciding = {*queue["required"], *queue["claimed"]} - {"clean-logs"}
    violated = deciding & {each["guarantee"] for each in violations(queue)}
    return any(
        any(cause["queue"] == queue["name"] and cause["explained"] for cause in each["queues"])
        if "queues" in each
        else each["kind"] == "known-bug" and each["signature"]["guarantee"] in violated
        for each in explanations
    )


def witnesses(queue):
    return [witness["text"] for each in violations(queue) for witness in each["witnesses"][:3]]


def run_storm(stoat, directory):
    """Checks the planted queues, and returns the other ones that failed without an explanation."""
    run, explanations = run_night(stoat, directory)
    queues = json.loads((run / "results.json").read_text())["run"]["queues"]
    found = {queue["name"]: symptoms(queue) for queue in queues}
    assert [name for name in found if RULE in found[name]] == PLANTED, found

    left = [queue for queue in queues if queue["verdict"] != "valid" and not is_explained(queue, explanations)]
    assert set(PLANTED) <= {queue["name"] for queue in left}, found

    page = (run / "report.html").read_text()
    assert page.count('aria-label="Steps of the replicas"') >= len(PLANTED)
    assert "ran a storm, which shortened" in page
    return [queue for queue in left if queue["name"] not in PLANTED]


def main(stoat):
    for is_last in (False, True):
        # A seed does not replay a storm's timing, so the files of a failure are its only evidence.
        directory = Path(tempfile.mkdtemp(prefix="storm-"))
        print(f"The run is in {directory}, and stays there if it fails.", flush=True)
        unexplained = run_storm(stoat, directory)
        if not unexplained:
            shutil.rmtree(directory)
            break
        print("Unexplained:", [witnesses(queue) for queue in unexplained], flush=True)
        assert not is_last and len(unexplained) == 1
        assert {each["guarantee"] for each in violations(unexplained[0])}.isdisjoint(NEVER_REPEATED)
    print(f"ok: caught {MUTANT} in {len(PLANTED)} of {len(QUEUES)} queues")


if __name__ == "__main__":
    main(sys.argv[1])
