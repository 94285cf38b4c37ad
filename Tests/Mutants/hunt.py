#!/usr/bin/python3
"""Plants bugs in a copy of RabbitMQ, and reports which of them some scenarios catch.

Each mutant acts in one queue, and the first queue is the control. A mutant is caught if it changed
a result, its queue is invalid, and the control is valid. Later runs leave it out.
With --night, the mutants share the queues of the default night instead, and a catch must repeat with
the mutant alone; evidence.py has the rules. With --storm, storms come first, by the rules of storm_hunt.py.
Exit codes: 0 if enough mutants were caught, otherwise 1.
"""

import argparse
import itertools
import json
import math
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True  # No __pycache__ in a checkout.

from broker import HERE, MutatedBroker
from night_hunt import hunt_night
from storm_hunt import hunt_storm

VERSIONS = {"quorum": "4.2.5", "mirrored": "3.13.7"}
# The unmodified release can fail in this way.
KNOWN_BUG = "outdated-ack, state-machine-safety"
# The first run has every mutant and can saturate two cores, so it is the one that depends least on
# timing. The larger clusters come last, when few queues are left.
SUITE = [
    "failovers", "deposed-leader", "changed-members", "unsynced-majority", "snapshot-unacked", "no-local-replica",
    "split-vote",
]


def failure(queue):
    """The violations that decide a queue's verdict, after the first failure that the traces name."""
    deciding = queue["required"] + queue["claimed"]
    found = [each for each in queue["findings"] if each["judgement"] == "violated" and each["guarantee"] in deciding]
    found.sort(key=lambda each: each["guarantee"] != "state-machine-safety")
    named = [witness["raft_failure"] for each in found for witness in each["witnesses"] if "raft_failure" in witness]
    return ", ".join(named[:1] + [each["guarantee"] for each in found])


def compare(options, scenario, mutants):
    """The command of one scenario, and the mutant of each of its queues."""
    words = ["--scenario", scenario, "--queues", str(len(mutants) + 1), "--seed", str(options.seed), *options.option]
    command = [options.stoat, "plan", "--rabbitmq", VERSIONS["quorum"], "--queue-types", "quorum", *words]
    names = [queue["name"] for queue in json.loads(subprocess.check_output(command))["queues"]]
    return ["compare", *words, "--trace", "--check-liveness", "--no-control"], dict(zip(names[1:], mutants))


def explore(options, number, mutants):
    """The same for one run of a search. It has 8 to 16 queue groups, so the mutants take turns."""
    mutants[:] = mutants[7:] + mutants[:7]
    assigned = {f"stoat.generated.g{group}.quorum": mutant for group, mutant in zip(range(1, 16), mutants)}
    corpus = tempfile.mkdtemp(prefix="corpus-", dir=options.runs)
    return ["explore", "--runs", "1", "--seed", str(options.seed + number), "--corpus", corpus], assigned


def catches(options, broker, words, assigned):
    """Makes one run, and returns how each mutant that it caught has failed."""
    broker.assign(assigned)
    earlier = set(options.runs.glob("2*/**/results.json"))
    words += ["--queue-types", "quorum", "--rabbitmq-home", broker.home, "--runs-directory", options.runs, "--quiet"]
    subprocess.run([options.stoat, *words], stdout=subprocess.DEVNULL, check=False)
    caught = {}
    for path in set(options.runs.glob("2*/**/results.json")) - earlier:
        run = json.loads(path.read_text())["run"]
        control, *queues = run["queues"]
        missed = [rule["rule"] for rule in run.get("replication_rules", {}).get("items", []) if not rule["queues"]]
        print(f"{run['name']}: {run['duration_ns'] / 1e9:.0f} s, control {control['verdict']}, missed rules: {missed}")
        for queue in queues if control["verdict"] == "valid" else []:
            if queue["verdict"] != "invalid":
                continue
            if assigned.get(queue["name"]) in broker.hits() and failure(queue) != KNOWN_BUG:
                caught[assigned[queue["name"]]] = failure(queue)
            else:
                print(f"  {queue['name']} failed, but not by a mutant: {failure(queue)}")
    return caught


def hunt_quorum(options, broker, mutants):
    """Returns the survivors."""
    start = time.monotonic()
    for step in itertools.count() if options.explore else options.scenario or SUITE:
        if not mutants or time.monotonic() - start > options.budget:
            break
        words, assigned = (explore if options.explore else compare)(options, step, mutants)
        for mutant, how in catches(options, broker, words, assigned).items():
            print(f"  caught {mutant}: {how}")
            mutants.remove(mutant)
        print("  changed a result unnoticed:", *(mutant for mutant in mutants if mutant in broker.hits()))
    print(f"took {time.monotonic() - start:.0f} s")
    return mutants


def hunt_mirrored(options, broker, mutants):
    """A night has one answer, so each mutant gets its own, after one without any. Returns the survivors."""
    template = subprocess.check_output([options.stoat, "nightly", "--init"], text=True)
    cell = {"rabbitmq-home": str(broker.home), "queue-types": "mirrored", "no-control": True}
    night = broker.home.parent / "nightly.yaml"
    night.write_text(
        f"seeds: [{options.seed}]\noptions: {json.dumps(cell)}\nmatrix: {{scenario: [replication]}}\n"
        + template[template.index("\naccepted:"):]
    )
    survivors = []
    for mutant in ["none", *mutants]:
        broker.assign({f"stoat.failovers.mirrored{suffix}": mutant for suffix in ("", "-2", "-3")})
        store = Path(tempfile.mkdtemp(prefix=f"{mutant}-", dir=options.runs))
        result = subprocess.run([options.stoat, "nightly", night, "--store", store], capture_output=True, check=False)
        (path,) = store.glob("nights/2*/summary.json")
        failing = [each["detail"] for each in json.loads(path.read_text())["findings"] if not each["accepted"]]
        print(f"{mutant}: exit code {result.returncode}", *failing, sep="; ")
        if mutant == "none":
            assert result.returncode == 0, result.stdout.decode()
        elif not (result.returncode == 1 and failing and mutant in broker.hits()):
            survivors.append(mutant)
    return survivors


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stoat", type=os.path.abspath)
    parser.add_argument("type", choices=VERSIONS)
    parser.add_argument("--file", help="other mutants, in the format of plant.erl")
    parser.add_argument("--mutant", nargs="*", help="only these mutants; without names, only the placebos")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--scenario", nargs="+", help="other scenarios than the replication suite")
    mode.add_argument("--explore", action="store_true", help="let stoat explore draw the scenarios")
    mode.add_argument("--night", action="store_true", help="run the cells of stoat nightly --init")
    parser.add_argument("--storm", action="store_true", help="try the mutants in storms first")
    parser.add_argument("--placebos", type=int, default=0, help="with --night or --storm: add mutants without effect")
    parser.add_argument("--option", action="append", default=[], help="a plan option, as in --option=--rate=12")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--budget", type=float, help="start no run after so many seconds (3600; none with --night)")
    parser.add_argument("--percent", type=int, default=100, help="the share that must be caught")
    parser.add_argument("--runs", type=Path, help="keep the runs in this directory; --night also resumes from it")
    night = parser.add_argument_group("with --night")
    night.add_argument("--cell", nargs="+", default=[], help="only these cells, as in: generated 'failovers*'")
    night.add_argument("--repeats", type=int, default=5, help="the most repeats of a cell, besides 3 for controls")
    options = parser.parse_args()
    if options.night and (options.type != "quorum" or options.option):
        parser.error("--night runs the default night's quorum queues, and takes no --option")
    if not options.night and (options.cell or (options.placebos and not options.storm)):
        parser.error("--cell needs --night, and --placebos that or --storm")
    if options.storm and options.type != "quorum":
        parser.error("--storm needs quorum queues")
    if options.mutant == [] and not options.placebos:
        parser.error("--mutant needs names, or --placebos")
    if options.budget is None:
        options.budget = math.inf if options.night else 3600
    options.file = Path(options.file or HERE / f"{options.type}_mutants.erl")
    return options


def main():
    options = parse_options()
    sys.stdout.reconfigure(line_buffering=True)
    with tempfile.TemporaryDirectory(prefix="mutants-") as scratch:
        options.runs = options.runs or Path(scratch, "runs")
        options.runs.mkdir(parents=True, exist_ok=True)
        broker = MutatedBroker(VERSIONS[options.type], options.file, Path(scratch), options.placebos)
        mutants = broker.mutants if options.mutant is None else options.mutant
        if unknown := set(mutants) - set(broker.mutants):
            print(f"hunt.py: unknown mutants: {', '.join(sorted(unknown))}", file=sys.stderr)
            return 2
        hunt = hunt_night if options.night else hunt_quorum if options.type == "quorum" else hunt_mirrored
        survivors = hunt_storm(options, broker, mutants) if options.storm else list(mutants)
        survivors = hunt(options, broker, survivors)
    caught = len(mutants) - len(survivors)
    is_enough = caught * 100 >= options.percent * len(mutants)
    print(f"{'ok' if is_enough else 'failed'}: caught {caught} of {len(mutants)}; survivors:", *survivors)
    return 0 if is_enough else 1


if __name__ == "__main__":
    sys.exit(main())
