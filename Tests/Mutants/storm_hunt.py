"""hunt.py --storm: gives each mutant one queue of a storm, beside queues without any.

A storm also breaks unmodified queues, so a failure alone proves nothing. A mutant is caught if it acts, and its
queue shows one symptom in two runs that no queue shows unless a mutant has acted in it.
"""

import argparse
import json
import subprocess
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from broker import MutatedBroker

AVOIDED = [
    "unwritten-ack", "unverified-ack", "outdated-ack", "two-leaders", "early-checkpoint", "suspended-peer",
    "missed-nodeup", "crash-without-log-writer",
]
CONTROLS_PER_RUN = 8
MAX_RUNS = 6
REPEATS = 2


@dataclass(frozen=True)
class Observation:
    """One queue in one run."""

    # None unless a mutant has changed a result in it.
    mutant: str | None
    # Broken rules of Raft, and other violated guarantees.
    symptoms: frozenset[str]


def scenario(queues: int, storms: int, seconds: int = 20) -> str:
    """All queues have the same light clients, so that they can be compared."""
    step = {"fault": "storm", "for": f"{seconds}s", "avoid": AVOIDED}
    return json.dumps({
        "name": "storm", "summary": "Storms with the known bugs avoided.", "queues": queues, "claim-liveness": True,
        "workload": {"name": "requeue", "set": {"publish-interval": "200ms", "consumers-per-node": 1}},
        "deadlines": {"drain": "15s"}, "tail": "13s",
        "steps": [step | {"at": "2s"}] + [step | {"after": f"{seconds + 13}s"}] * (storms - 1),
    })


def queue_names(count: int) -> list[str]:
    return ["stoat.storm.quorum", *(f"stoat.storm.quorum-{number}" for number in range(2, count + 1))]


def symptoms(queue: dict[str, Any]) -> frozenset[str]:
    deciding = {*queue["required"], *queue["claimed"]} - {"clean-logs"}
    found = [each for each in queue["findings"] if each["judgement"] == "violated" and each["guarantee"] in deciding]
    return frozenset(witness.get("raft_failure", each["guarantee"]) for each in found for witness in each["witnesses"])


def caught(observations: list[Observation]) -> dict[str, list[str]]:
    """The symptoms by which each mutant is caught."""
    native = {symptom for each in observations if not each.mutant for symptom in each.symptoms}
    counts = Counter((each.mutant, symptom) for each in observations for symptom in each.symptoms - native)
    found: dict[str, list[str]] = {}
    for (mutant, symptom), count in sorted(counts.items()):
        if mutant and count >= REPEATS:
            found.setdefault(mutant, []).append(symptom)
    return found


def observe(options: argparse.Namespace, broker: MutatedBroker, mutants: list[str], seed: int) -> list[Observation]:
    names = queue_names(CONTROLS_PER_RUN + len(mutants))
    broker.assign(dict(zip(names[CONTROLS_PER_RUN:], mutants)))
    directory = Path(options.runs, f"storm-{seed}")
    directory.mkdir()
    (directory / "storm.yaml").write_text(scenario(len(names), storms=4))
    words = ["--scenario", directory / "storm.yaml", "--seed", str(seed), "--queue-types", "quorum", "--no-control"]
    words += ["--rabbitmq-home", broker.home, "--runs-directory", directory, "--quiet"]
    subprocess.run([options.stoat, "compare", *words], stdout=subprocess.DEVNULL, check=False)
    hits = broker.hits_by_queue()
    return [
        Observation(next(iter(hits.get(queue["name"], [])), None), symptoms(queue))
        for path in directory.glob("2*/results.json")
        for queue in json.loads(path.read_text())["run"]["queues"]
    ]


def hunt_storm(options: argparse.Namespace, broker: MutatedBroker, mutants: list[str]) -> list[str]:
    """Returns the survivors, without the placebos. A later control can take a catch back."""
    observations: list[Observation] = []
    for number in range(MAX_RUNS):
        left = [mutant for mutant in mutants + broker.placebos if mutant not in caught(observations)]
        if not left:
            break
        latest = observe(options, broker, left, seed=options.seed * 100 + number)
        observations += latest
        print(f"storm {number + 1}: {sum(bool(each.symptoms) for each in latest)} of {len(latest)} queues failed")
        for each in latest:
            if each.symptoms:
                print(f"  {each.mutant or 'no mutant acted'}: {', '.join(sorted(each.symptoms))}")
    found = caught(observations)
    for mutant, how in found.items():
        print(f"storms caught {mutant}: {', '.join(how)}")
    if broker.placebos:
        print(f"placebos: storms caught {sum(name in found for name in broker.placebos)} of {len(broker.placebos)}")
    return [mutant for mutant in mutants if mutant not in found]
