"""Chooses the mutants of a cell's next run, so that few runs confirm many suspects."""

from collections import Counter

from broker import NO_QUEUE
from evidence import Case, CellEvidence, Evidence, Status
from trials import Assignment, Trial

# The groups of a cell are not known before its first run, so rivals are dealt over those that plans can have.
POSSIBLE_GROUPS = [
    ["quorum", *(f"g{number}.quorum" for number in range(1, 64))],
    ["quorum", *(f"quorum-{number}" for number in range(2, 65))],
]
# A suspect with this score is worth a run of its own.
STRONG = 0.25
# A weaker one is worth a run while its group has had few repeats, until it has been cleared in some cells.
REPEATS_FOR_WEAK = 3
MAX_CLEARED_CELLS = 3
# The runs beyond the limit that may still be made for controls.
EXTRA_REPEATS = 3
MAX_ERRORS = 3


class Planner:
    def __init__(self, evidence: Evidence, cell: str, mutants: list[str], rivals: set[frozenset[str]]) -> None:
        self.evidence = evidence
        self.cell = evidence.cells.get(cell) or CellEvidence([])
        self.rivals = rivals
        self.repeats = sum(not run.error for run in self.cell.runs) - 1
        self.errors = [run for run in self.cell.runs if run.error]
        self.pending = [
            case for case in self.cell.cases if case.status == Status.REPEATED and case.mutant not in evidence.caught
        ]
        self.culprits = set(evidence.caught) | {case.mutant for case in self.pending}
        left_out = self.culprits | self.benched()
        self.mutants = [mutant for mutant in mutants if mutant not in left_out]

    def benched(self) -> set[str]:
        """The mutants that may have ended runs in errors: first those that acted outside of queues, then all."""
        hits = [(queue, mutants) for run in self.errors for queue, mutants in run.hits.items()]
        return {mutant for queue, mutants in hits if queue == NO_QUEUE or len(self.errors) > 1 for mutant in mutants}

    def next_run(self, max_repeats: int) -> Assignment | None:
        if len(self.errors) >= MAX_ERRORS or self.repeats >= max_repeats + EXTRA_REPEATS:
            return None
        if not self.cell.trials:
            return self._first_run() if self.mutants else None
        # One group per mutant gets a control, and an unlabelled failure needs the cheapest one.
        repeats = [(case.mutant, case.repeat) for case in self.pending if case.repeat]
        controls = dict(sorted(repeats, key=lambda pair: not pair[1].bugs)).values()
        if any(repeat.bugs for repeat in controls):
            return Assignment()
        if self.repeats >= max_repeats + EXTRA_REPEATS - 1:
            return Assignment() if controls else None
        if not controls and self.repeats >= max_repeats:
            return None
        return self._repeat({repeat.group for repeat in controls})

    def _first_run(self) -> Assignment:
        rivals = [one for one in self.mutants if any(self._are_rivals(one, other) for other in self.mutants)]
        assignment = Assignment(everywhere=[mutant for mutant in self.mutants if mutant not in rivals])
        for groups in POSSIBLE_GROUPS if rivals else []:
            assignment.groups |= self._deal(dict.fromkeys([*groups, NO_QUEUE], rivals))
        return assignment

    def _repeat(self, controls: set[str]) -> Assignment | None:
        cases = self._ranked_cases()
        urgent = [case for case in cases if self._is_worth_a_run(case)]
        if urgent and urgent[0].needs_whole_broker and not controls:
            mutant = urgent[0].mutant
            groups = [NO_QUEUE, *(case.first.group for case in cases if case.mutant == mutant)]
            return Assignment({group: [mutant] for group in groups})
        chosen = self._choose([case for case in cases if not case.needs_whole_broker], controls)
        reserved = controls | set(chosen) | self.cell.unreliable_groups
        due = {group: self._due(trials) for group, trials in self.cell.groups.items() if group not in reserved}
        if not (controls or urgent or self._is_worth_retrying(due)):
            return None
        if controls or chosen:
            # Mutants that act outside of queues would be on the reserved groups too.
            outside = {mutant for trial in self.evidence.trials for mutant in trial.unattributed}
            due = {group: [each for each in mutants if each not in outside] for group, mutants in due.items()}
        else:
            due[NO_QUEUE] = [mutant for mutant in self.mutants if any(mutant in each for each in due.values())]
        assignment = Assignment(self._deal(due) | {group: [mutant] for group, mutant in chosen.items()})
        return assignment if controls or assignment.mutants else None

    # Suspects

    def _is_spoiled(self, trial: Trial) -> bool:
        return not trial.passed and not trial.acted.isdisjoint(self.culprits)

    def _guilt(self, mutant: str, trials: list[Trial]) -> float:
        """From 0 to 1: it falls with each passing group in which the mutant acted."""
        acted = [trial for trial in trials if mutant in trial.acted]
        failures = 1 + sum(bool(trial.invalid) and not self._is_spoiled(trial) for trial in acted)
        return failures / (failures + 2 * sum(trial.passed for trial in acted))

    def _score(self, case: Case) -> float:
        guilt = (self._guilt(case.mutant, self.cell.trials) + self._guilt(case.mutant, self.evidence.trials)) / 2
        misses = sum(case.mutant in trial.tried and not trial.invalid for trial in case.later)
        return guilt * 0.6**misses * (0.5 if case.first.bugs else 1) * (0.5 if self._is_explained(case) else 1)

    def _is_explained(self, case: Case) -> bool:
        failures = [trial for trial in [case.first, *case.later] if trial.invalid and case.mutant in trial.acted]
        return all(self._is_spoiled(trial) for trial in failures)

    def _ranked_cases(self) -> list[Case]:
        """The best first. Weak suspects of an explained failure are left out, and get another trial together."""
        cases = [case for case in self.cell.cases if case.status == Status.SUSPECTED and case.mutant in self.mutants]
        cases = [case for case in cases if not self._is_explained(case) or self._score(case) >= STRONG]
        hits = Counter(mutant for trial in self.evidence.trials for mutant in trial.acted)
        return sorted(cases, key=lambda case: (-self._score(case), case.needs_whole_broker, hits[case.mutant]))

    def _is_worth_a_run(self, case: Case) -> bool:
        own = [each for each in self.evidence.cases if each.mutant == case.mutant]
        cleared = {trial.run.cell for each in own for trial in each.tries if trial.passed}
        is_fresh = sum(bool(trial.possible) for trial in case.later) < REPEATS_FOR_WEAK and not case.first.bugs
        return self._score(case) >= STRONG or (is_fresh and len(cleared) < MAX_CLEARED_CELLS)

    def _choose(self, cases: list[Case], reserved: set[str]) -> dict[str, str]:
        """One suspect per group. A mutant's score halves with each group that it gets."""
        chosen: dict[str, str] = {}
        scored = [(self._score(case), case.first.group, case.mutant) for case in cases]
        while scored := [each for each in scored if each[1] not in reserved and each[1] not in chosen]:
            uses = Counter(chosen.values())
            _, group, mutant = max(scored, key=lambda each: each[0] * 0.5 ** uses[each[2]])
            chosen[group] = mutant
        return chosen

    # Groups that mutants have not had yet

    def _due(self, trials: list[Trial]) -> list[str]:
        """A group counts once per mutant, unless a confirmed mutant spoiled the result."""
        used = {mutant for trial in trials if not self._is_spoiled(trial) for mutant in trial.tried}
        return [mutant for mutant in self.mutants if mutant not in used]

    def _is_worth_retrying(self, due: dict[str, list[str]]) -> bool:
        """Whether several groups were spoiled, a mutant has had no group, or its rival acted where it is due."""
        spoiled = [group for group in due if due[group] and any(map(self._is_spoiled, self.cell.groups[group]))]
        tried = {mutant for trial in self.cell.trials if not self._is_spoiled(trial) for mutant in trial.tried}
        return len(spoiled) > 1 or any(
            mutant not in tried
            or any(self._are_rivals(mutant, other) for trial in self.cell.groups[group] for other in trial.acted)
            for group, mutants in due.items()
            for mutant in mutants
        )

    def _are_rivals(self, one: str, other: str) -> bool:
        return frozenset((one, other)) in self.rivals

    def _deal(self, candidates: dict[str, list[str]]) -> dict[str, list[str]]:
        """Gives each group its candidates. Rivals take turns, and the one with the fewest trials so far begins."""
        trials = Counter(mutant for trial in self.evidence.trials for mutant in trial.tried)
        turns: Counter[str] = Counter()
        dealt: dict[str, list[str]] = {}
        for group, mutants in candidates.items():
            for mutant in sorted(mutants, key=lambda each: (turns[each], trials[each])):
                if not any(self._are_rivals(mutant, other) for other in dealt.get(group, [])):
                    dealt.setdefault(group, []).append(mutant)
                    turns[mutant] += 1
        return dealt
