#!/usr/bin/python3
"""Counts the lines of RabbitMQ's quorum queue code that the default night reaches.

It runs the night's cells with quorum queues on a copy of RabbitMQ 4.2.5 that has line counters. The lines in
unreachable_lines.toml are not counted. With --storm, it counts the lines of ra_server that the cell `storm` reaches.
Exit codes: 0 if enough lines were reached, otherwise 1.
"""

import argparse
import io
import itertools
import os
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterable
from pathlib import Path

sys.dont_write_bytecode = True  # No __pycache__ in a checkout.

from broker import HERE, BrokerCopy
from night import Night

VERSION = "4.2.5"
MODULES = ["rabbit_fifo", "rabbit_fifo_client", "rabbit_fifo_dlx", "rabbit_fifo_dlx_client", "rabbit_fifo_dlx_worker"]

# A module and a line number.
Line = tuple[str, int]


class Code:
    """The executable lines of a copy that it rebuilds with counters."""

    def __init__(self, broker: BrokerCopy, modules: list[str]) -> None:
        self.modules = modules
        rows = map(str.split, broker.rebuild("count_lines.erl", HERE / "reached_lines.erl", *modules).splitlines())
        self.functions = {(module, int(number)): function for module, number, function in rows}
        self.exclusions: dict[str, set[Line]] = {}
        for exclusion in tomllib.loads((HERE / "unreachable_lines.toml").read_text())["exclusion"]:
            reason = exclusion.pop("reason")
            found = [self._lines(module, entry) for module in modules for entry in exclusion.get(module, [])]
            if found:
                self.exclusions[reason] = set(itertools.chain(*found))
        self.reachable = set(self.functions).difference(*self.exclusions.values())

    def _lines(self, module: str, entry: str) -> list[Line]:
        lines = [line for line in self.functions if line[0] == module]
        if "/" in entry:
            found = [line for line in lines if self.functions[line] == entry]
        else:
            first, _, last = entry.partition("-")
            found = [line for line in lines if int(first) <= line[1] <= int(last or first)]
        if not found:
            raise SystemExit(f"unreachable_lines.toml: {module} has no executable line at {entry}")
        return found

    def print_by_function(self, lines: set[Line], sources: Path | None) -> None:
        for (module, function), group in itertools.groupby(sorted(lines), lambda line: (line[0], self.functions[line])):
            numbers = [number for _, number in group]
            print(f"  {module}:{function}:", *numbers)
            if sources:
                text = (sources / f"{module}.erl").read_text().split("\n")
                print(*(f"    {number:5} {text[number - 1].strip()}" for number in numbers), sep="\n")


def read_lines(path: Path) -> set[Line]:
    return {(module, int(number)) for module, number in map(str.split, path.read_text().splitlines())}


def share(reached: set[Line], among: Iterable[Line]) -> str:
    lines = set(among)
    return f"{len(reached & lines)} of {len(lines)} lines, {len(reached & lines) * 1000 // len(lines) / 10} %"


def run_cells(options: argparse.Namespace, seed: int, broker: BrokerCopy, code: Code, runs: Path) -> set[Line]:
    """Returns the reached lines. Those of each finished cell are stored, and it does not run again."""
    night = Night(options.stoat, broker.home, seed, options.storm)
    directory = night.workspace(runs, "coverage", code.modules)
    reached: set[Line] = set()
    for cell in night.select(["storm"] if options.storm else options.cell):
        stored, live = directory / f"{cell.name}-lines", broker.files / "reached"
        how = "stored"
        if not stored.exists():
            live.write_text("")
            start = time.monotonic()
            made = night.run(cell, directory, cell.name)
            verdict = made.error or made.record["outcome"]["verdict"]
            how = f"{time.monotonic() - start:.0f} s, {verdict}, {made.directory}"
            if not made.error:
                if not read_lines(live):
                    raise SystemExit(f"the nodes of {made.directory} recorded no lines")
                draft = directory / "lines.new"
                draft.write_text(live.read_text())
                draft.replace(stored)
        own = read_lines(stored if stored.exists() else live)
        new = len((own - reached) & code.reachable)
        reached |= own
        print(f"{cell.name}: {share(own, code.reachable)}; {new} new; {how}")
    return reached


def report(options: argparse.Namespace, code: Code, reached: set[Line]) -> None:
    if options.missing:
        print("not reached:")
        code.print_by_function(code.reachable - reached, options.sources)
    print(f"excluded {len(code.functions) - len(code.reachable)} of {len(code.functions)} lines:")
    for reason, lines in code.exclusions.items():
        print(f"  {len(lines):3}  {reason}")
    # Stoat's own inspection reaches some. Any other is wrongly excluded.
    if options.missing and (surprising := (reached & set(code.functions)) - code.reachable):
        print("excluded, but reached:")
        code.print_by_function(surprising, options.sources)
    for module in code.modules:
        print(f"{module}: {share(reached, (line for line in code.reachable if line[0] == module))}")
    print(f"without exclusions: {share(reached, code.functions)}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stoat", type=os.path.abspath)
    parser.add_argument("--seed", type=int, nargs="+", default=[1], help="with several, their lines count together")
    cells = parser.add_mutually_exclusive_group()
    cells.add_argument("--cell", nargs="+", default=[], help="only these cells, as in: generated 'failovers*'")
    cells.add_argument("--storm", action="store_true", help="count the lines of ra_server in the cell storm")
    parser.add_argument("--runs", type=Path, help="keep the runs in this directory, and resume from it")
    parser.add_argument("--missing", action="store_true", help="list the lines that were not reached, by function")
    parser.add_argument("--sources", type=Path, help="a directory with the modules' sources, to quote those lines")
    parser.add_argument("--percent", type=int, default=80, help="the share that must be reached")
    options = parser.parse_args()
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    with tempfile.TemporaryDirectory(prefix="coverage-") as scratch:
        broker = BrokerCopy(VERSION, Path(scratch))
        code = Code(broker, ["ra_server"] if options.storm else MODULES)
        runs = options.runs or Path(scratch, "runs")
        reached = {line for seed in options.seed for line in run_cells(options, seed, broker, code, runs)}
    report(options, code, reached)
    is_enough = len(reached & code.reachable) * 100 >= options.percent * len(code.reachable)
    print(f"{'ok' if is_enough else 'failed'}: reached {share(reached, code.reachable)}")
    return 0 if is_enough else 1


if __name__ == "__main__":
    sys.exit(main())
