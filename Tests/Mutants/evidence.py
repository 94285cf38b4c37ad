"""Decides from the runs of a hunt which mutants are caught.

A mutant is a suspect if it acted in a group that failed, and had not passed there before. It is caught if
  - it acts and the group fails again in one of its next two runs alone on that group, and
  - the group passes in a run without mutants on it, and fails in none, except in another way by a known bug.
A failure that Stoat labels as a known bug of the unmodified release can repeat by chance. It counts only if the
group passes in two runs without any mutant in the broker, and no unmutated group of the cell shows that bug.
The three most common ones never count.
"""

from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property

from trials import Run, Trial

MAX_TRIES = 2
# The unmodified release has these bugs in most runs of the behaviours or scenarios that trigger them.
COMMON_BUGS = {"use-during-delete", "commit-after-reject", "outdated-ack"}
CONTROLS_OF_KNOWN_BUG = 2
# The control runs that may be inconclusive before a case is given up.
MAX_UNKNOWN_CONTROLS = 1


class Status(Enum):
    SUSPECTED = auto()
    # It has failed alone, and lacks a control.
    REPEATED = auto()
    CAUGHT = auto()
    DISMISSED = auto()


@dataclass
class Case:
    """A suspect in one group."""

    mutant: str
    status: Status
    first: Trial
    # The group's trials after the first, and those of them in which the mutant was alone.
    later: list[Trial]
    tries: list[Trial]
    repeat: Trial | None

    @property
    def needs_whole_broker(self) -> bool:
        """Whether it can be confirmed only with no other mutant in any group."""
        trials = [trial for trial in [self.first, *self.later] if self.mutant in trial.acted]
        return any(trial.is_cluster_failure or self.mutant in trial.unattributed for trial in trials)


def failures(trial: Trial) -> set[tuple[str, str]]:
    return {(queue.name, violation) for queue in trial.invalid for violation in queue.violated}


class CellEvidence:
    def __init__(self, runs: list[Run]) -> None:
        self.runs = runs
        self.trials = [trial for run in runs for trial in run.trials()]
        self.groups: dict[str, list[Trial]] = {}
        for trial in self.trials:
            self.groups.setdefault(trial.group, []).append(trial)
        unprovoked = [trial for trial in self.trials if not trial.possible and trial.failed_by_itself]
        # What fails without mutants proves nothing about them.
        self.unreliable_groups = {trial.group for trial in unprovoked if not trial.bugs}
        self.native_bugs = {bug for trial in unprovoked for bug in trial.bugs}
        self.native_failures = {failure for trial in unprovoked for failure in failures(trial)}
        self.cases = [case for trials in self.groups.values() for case in self._cases(trials)]

    def is_evidence(self, trial: Trial) -> bool:
        """A known bug may lack its label, so a violation that the queue also had without mutants is none."""
        is_native = trial.bugs & self.native_bugs or (trial.bugs and trial.bugs <= COMMON_BUGS)
        return bool(failures(trial) - self.native_failures) and not is_native

    def _cases(self, trials: list[Trial]) -> list[Case]:
        cases = []
        decided: set[str] = set()
        for index, trial in enumerate(trials):
            if self.is_evidence(trial):
                cases += [self._case(mutant, trials, index) for mutant in sorted(trial.acted - decided)]
                decided |= trial.acted
            elif trial.passed:
                decided |= trial.tried
        return cases

    def _case(self, mutant: str, trials: list[Trial], index: int) -> Case:
        first, later = trials[index], trials[index + 1:]
        tries = [trial for trial in later if trial.possible == {mutant}][:MAX_TRIES]
        repeats = [each for each in tries if self.is_evidence(each) and each.failed_by_itself and mutant in each.acted]
        repeat = min(repeats, key=lambda trial: bool(trial.bugs), default=None)
        if first.group in self.unreliable_groups:
            status = Status.DISMISSED
        elif repeat:
            status = self._controlled(repeat, trials)
        else:
            status = Status.SUSPECTED if len(tries) < MAX_TRIES else Status.DISMISSED
        return Case(mutant, status, first, later, tries, repeat)

    @staticmethod
    def _controlled(repeat: Trial, trials: list[Trial]) -> Status:
        if repeat.bugs:
            needed, controls = CONTROLS_OF_KNOWN_BUG, [each for each in trials if not each.run.assignment.mutants]
        else:
            needed, controls = 1, [each for each in trials if not each.possible]
        failed = {queue.name for queue in repeat.invalid}
        passes = sum(failed <= {queue.name for queue in each.queues if queue.verdict == "valid"} for each in controls)
        if passes >= needed:
            return Status.CAUGHT
        return Status.DISMISSED if len(controls) - passes > MAX_UNKNOWN_CONTROLS else Status.REPEATED


class Evidence:
    def __init__(self, runs: list[Run]) -> None:
        self.runs = runs
        names = dict.fromkeys(run.cell for run in runs)
        self.cells = {name: CellEvidence([run for run in runs if run.cell == name]) for name in names}
        self.trials = [trial for cell in self.cells.values() for trial in cell.trials]
        self.cases = [case for cell in self.cells.values() for case in cell.cases]

    @cached_property
    def caught(self) -> dict[str, Trial]:
        """The repeat that confirmed each mutant."""
        cases = [case for case in reversed(self.cases) if case.status == Status.CAUGHT]
        return {case.mutant: case.repeat for case in cases if case.repeat}

    def leads(self) -> list[Trial]:
        """The failures in which no caught mutant acted."""
        return [trial for trial in self.trials if trial.failed_by_itself and trial.acted.isdisjoint(self.caught)]
