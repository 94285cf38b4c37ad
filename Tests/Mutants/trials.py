"""What a run of a cell showed about the mutants on each of its queue groups."""

import json
import re
from dataclasses import dataclass, field
from typing import Any

from broker import NO_QUEUE
from night import CellRun

# All queues of a run share these findings.
CLUSTER_GUARANTEES = {"cluster-recovers", "clean-logs"}
# The traces name this bug of the unmodified release per queue. A night labels a finding only if known bugs explain
# it in every queue.
TRACED_BUG = "outdated-ack"


def group_of(queue: str) -> str | None:
    """`g3.quorum` for stoat.control.g3.quorum.dead, as in mutant.erl."""
    match = re.match(r"stoat\.[^.]+\.((?:g\d[^.]*\.)?[^.]+)", queue)
    return match[1] if match else None


def is_control(queue: str) -> bool:
    return queue.startswith("stoat.control.")


@dataclass
class Queue:
    name: str
    verdict: str
    # The violated guarantees that decide the verdict, and the failures of Raft that the traces name.
    violated: list[str] = field(default_factory=list)
    traced: list[str] = field(default_factory=list)
    # The known bugs of the unmodified release with which Stoat labels its failure.
    bugs: list[str] = field(default_factory=list)
    behaviours: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        behaviours = f" [{', '.join(self.behaviours)}]" if self.behaviours else ""
        label = f" (labelled {', '.join(self.bugs)})" if self.bugs else ""
        return f"{self.name}{behaviours}: {', '.join(self.traced + self.violated) or self.verdict}{label}"


@dataclass
class Assignment:
    # By group, or NO_QUEUE.
    groups: dict[str, list[str]] = field(default_factory=dict)
    everywhere: list[str] = field(default_factory=list)

    def on(self, group: str) -> set[str]:
        return {*self.groups.get(group, []), *self.everywhere}

    @property
    def mutants(self) -> set[str]:
        return set(self.everywhere).union(*self.groups.values())


@dataclass
class Run:
    cell: str
    directory: str
    assignment: Assignment
    # By queue name, or NO_QUEUE.
    hits: dict[str, list[str]]
    # Those of both stages. A run that ended in an error has none.
    queues: list[Queue] = field(default_factory=list)
    plan_digest: str | None = None
    error: str | None = None

    @staticmethod
    def decode(stored: dict[str, Any]) -> "Run":
        run = Run(**stored)
        run.assignment = Assignment(**stored["assignment"])
        run.queues = [Queue(**queue) for queue in stored["queues"]]
        return run

    def trials(self) -> list["Trial"]:
        groups = dict.fromkeys(group for queue in self.queues if (group := group_of(queue.name)))
        return [Trial(self, group) for group in groups]


class Trial:
    """One group in one run."""

    def __init__(self, run: Run, group: str) -> None:
        self.run = run
        self.group = group
        self.queues = [queue for queue in run.queues if group_of(queue.name) == group]
        self.invalid = [queue for queue in self.queues if queue.verdict == "invalid"]
        self.passed = all(queue.verdict == "valid" for queue in self.queues)
        # A hit without a queue may have affected any of them.
        self.unattributed = set(run.hits.get(NO_QUEUE, []))
        self.tried = run.assignment.on(group) | self.unattributed
        self.possible = run.assignment.on(group) | run.assignment.on(NO_QUEUE)
        # After a failure, only the hits in a stage that failed.
        stages = {is_control(queue.name) for queue in self.invalid or self.queues}
        hits = [names for queue, names in run.hits.items() if group_of(queue) == group and is_control(queue) in stages]
        self.acted = self.unattributed.union(*hits)
        own = [queue for queue in self.invalid if not queue.violated or set(queue.violated) - CLUSTER_GUARANTEES]
        self.is_cluster_failure = bool(self.invalid) and not own
        failing = own or self.invalid
        self.bugs = {bug for queue in failing for bug in queue.bugs} if all(q.bugs for q in failing) else set()

    def has_hit(self, mutant: str) -> bool:
        """In either stage."""
        hits = self.run.hits.items()
        return any(mutant in names for queue, names in hits if queue == NO_QUEUE or group_of(queue) == self.group)

    @property
    def failed_by_itself(self) -> bool:
        """Whether it failed in a way that mutants on other groups cannot explain."""
        return bool(self.invalid) and not (self.is_cluster_failure and self.run.assignment.mutants - self.possible)


def read_run(cell: str, made: CellRun, assignment: Assignment, hits: dict[str, list[str]]) -> Run:
    run = Run(cell, str(made.directory), assignment, hits, error=made.error)
    if run.error:
        return run
    results = json.loads((made.directory / "results.json").read_text())
    run.plan_digest = results["run"]["plan_digest"]
    for stage, directory in (("run", made.directory), ("control", made.directory / "control")):
        if results.get(stage):
            labels = labels_of(made.record["outcome"].get("explanations", []), stage)
            planned = {queue["name"]: queue for queue in json.loads((directory / "plan.json").read_text())["queues"]}
            for queue in results[stage]["queues"]:
                run.queues.append(read_queue(queue, planned.get(queue["name"], {}), labels))
    return run


def labels_of(explanations: list[dict[str, Any]], stage: str) -> dict[str, list[str]]:
    """The known bugs by guarantee, where they explain all its violations in a stage."""
    own = [each for each in explanations if bool(each["signature"].get("control")) == (stage == "control")]
    found = [(each["signature"]["guarantee"], each) for each in own]
    unexplained = {guarantee for guarantee, each in found if each["kind"] != "known-bug"}
    return {guarantee: each["bug_names"] for guarantee, each in found if guarantee not in unexplained}


def read_queue(result: dict[str, Any], plan: dict[str, Any], labels: dict[str, list[str]]) -> Queue:
    queue = Queue(result["name"], result["verdict"])
    queue.behaviours = [each["name"] for each in (plan.get("usage") or {}).get("behaviours", [])]
    if queue.verdict != "invalid":
        return queue
    deciding = result["required"] + result.get("claimed", [])
    found = [each for each in result["findings"] if each["judgement"] == "violated" and each["guarantee"] in deciding]
    queue.violated = [each["guarantee"] for each in found]
    named = {witness.get("raft_failure") for each in found for witness in each["witnesses"]}
    queue.traced = sorted(named - {None})
    if TRACED_BUG in queue.traced:
        queue.bugs = [TRACED_BUG]
    elif all(guarantee in labels for guarantee in queue.violated):
        queue.bugs = sorted({bug for guarantee in queue.violated for bug in labels[guarantee]})
    return queue
