"""hunt.py --night: makes the runs that repeats.py chooses, stores them, and reports what they showed."""

import argparse
import dataclasses
import json
import time
from pathlib import Path

from broker import NO_QUEUE, MutatedBroker
from evidence import Evidence, Status
from night import Cell, Night
from repeats import Planner
from trials import Assignment, Run, Trial, read_run


class Hunt:
    """The finished runs are its whole state, so a hunt that reads them continues where it was killed."""

    def __init__(self, night: Night, broker: MutatedBroker, directory: Path) -> None:
        self.night = night
        self.broker = broker
        self.directory = directory
        self.state = directory / "hunt.json"
        stored = json.loads(self.state.read_text()) if self.state.exists() else []
        self.evidence = Evidence([Run.decode(run) for run in stored])

    def run(self, cell: Cell, assignment: Assignment) -> None:
        earlier, start = self.evidence, time.monotonic()
        number = len(earlier.runs) + 1
        print(f"run {number}, {cell.name}: {describe(assignment)}")
        self.broker.assign_groups(assignment.groups, assignment.everywhere)
        made = self.night.run(cell, self.directory, f"{number:02}-{cell.scenario}")
        hits = self.broker.hits_by_queue()
        if "undefined" in hits.get(NO_QUEUE, []):
            print("  warning: ignored a hit that a mutant recorded in another process, or after it had returned")
            hits[NO_QUEUE].remove("undefined")
        run = read_run(cell.name, made, assignment, hits)
        if len({each.plan_digest for each in [*earlier.runs, run] if each.cell == cell.name} - {None}) > 1:
            raise SystemExit(f"the plan of {cell.name} differs from that of its earlier runs; was Stoat replaced?")
        self.evidence = Evidence([*earlier.runs, run])
        draft = self.state.with_suffix(".new")
        draft.write_text(json.dumps([dataclasses.asdict(each) for each in self.evidence.runs]))
        draft.replace(self.state)
        print_run(run, time.monotonic() - start)
        for mutant, repeat in self.evidence.caught.items():
            if mutant not in earlier.caught:
                print(f"  {describe_catch(mutant, repeat)}")


def hunt_night(options: argparse.Namespace, broker: MutatedBroker, mutants: list[str]) -> list[str]:
    """Returns the survivors, without the placebos."""
    night = Night(options.stoat, broker.home, options.seed)
    cells = night.select(options.cell)
    everyone = mutants + broker.placebos
    inputs = (options.file.read_text(), sorted(everyone), [cell.name for cell in cells])
    hunt = Hunt(night, broker, night.workspace(options.runs, "night", *inputs))
    print(f"{len(cells)} cells; {len(hunt.evidence.runs)} runs are already in {hunt.directory}")
    start = time.monotonic()
    for cell in cells:
        while assignment := Planner(hunt.evidence, cell.name, everyone, broker.rivals).next_run(options.repeats):
            if time.monotonic() - start > options.budget:
                print(f"the budget is spent, so {cell.name} is incomplete")
                break
            hunt.run(cell, assignment)
    print(f"took {time.monotonic() - start:.0f} s; {len(hunt.evidence.runs)} runs in all")
    print_summary(hunt.evidence, mutants, broker.placebos)
    return [mutant for mutant in mutants if mutant not in hunt.evidence.caught]


def describe(assignment: Assignment) -> str:
    if assignment.everywhere or len(assignment.groups) > 32:
        return f"{len(assignment.mutants)} mutants"
    parts = [
        f"{mutants[0] if len(mutants) == 1 else f'{len(mutants)} mutants'} on {group or 'shared processes'}"
        for group, mutants in assignment.groups.items()
    ]
    return ", ".join(parts) or "no mutants"


def describe_failure(trial: Trial) -> str:
    return "; ".join(map(str, trial.invalid))


def describe_catch(mutant: str, repeat: Trial) -> str:
    return f"caught {mutant} in {repeat.run.cell}: {describe_failure(repeat)}"


def describe_hits(trial: Trial) -> str:
    return f"acted: {' '.join(sorted(trial.acted)) or 'none'}" if trial.possible else "without mutants"


def print_run(run: Run, seconds: float) -> None:
    if run.error:
        print(f"  error after {seconds:.0f} s: {run.error}; {run.directory}")
        return
    trials = run.trials()
    failed = [trial for trial in trials if trial.invalid]
    passed = sum(trial.passed for trial in trials)
    unknown = len(trials) - passed - len(failed)
    print(f"  {seconds:.0f} s; {passed} groups passed, {len(failed)} failed, {unknown} unknown; {run.directory}")
    for trial in failed:
        print(f"  failed {describe_failure(trial)}; {describe_hits(trial)}")


def describe_survivor(evidence: Evidence, mutant: str) -> str:
    def count(trials: list[Trial]) -> int:
        return len({(trial.run.cell, trial.group) for trial in trials})

    tried = [trial for trial in evidence.trials if mutant in trial.tried]
    acted = [trial for trial in tried if trial.has_hit(mutant)]
    if not acted:
        return f"never acted in {count(tried)} queue groups"
    failed = count([trial for trial in acted if trial.invalid])
    unknown = count([trial for trial in acted if not trial.invalid and not trial.passed])
    cases = [case for case in evidence.cases if case.mutant == mutant]
    text = f"acted in {count(acted)} of {count(tried)} queue groups, of which {failed} failed, {unknown} unknown"
    if any(mutant in trial.unattributed for trial in acted):
        text += " (a hit without a queue counts for all groups)"
    if cases:
        text += f"; alone in {sum(len(case.tries) for case in cases)} repeats"
    for case in cases:
        if case.repeat:
            control = "is missing" if case.status == Status.REPEATED else "did not pass"
            text += f"; failed alone in {case.repeat.run.cell}, {case.repeat.group}, but the control {control}"
    return text


def print_summary(evidence: Evidence, mutants: list[str], placebos: list[str]) -> None:
    for run in evidence.runs:
        if run.error:
            acted = sorted({mutant for names in run.hits.values() for mutant in names})
            print(f"error in {run.cell}: {run.error}; acted: {' '.join(acted) or 'none'}; {run.directory}")
    for trial in evidence.leads():
        facts = [describe_failure(trial), describe_hits(trial), trial.run.directory]
        print(f"unexplained in {trial.run.cell}: {'; '.join(facts)}")
    for mutant in mutants + placebos:
        if repeat := evidence.caught.get(mutant):
            print(f"{describe_catch(mutant, repeat)}; {repeat.run.directory}")
    for mutant in mutants:
        if mutant not in evidence.caught:
            print(f"survived {mutant}: {describe_survivor(evidence, mutant)}")
    if placebos:
        cases = [case for case in evidence.cases if case.mutant in placebos]
        print(
            f"placebos: caught {sum(name in evidence.caught for name in placebos)} of {len(placebos)};",
            f"{len({case.mutant for case in cases})} were suspects, with {sum(len(case.tries) for case in cases)}",
            "repeats alone",
        )
