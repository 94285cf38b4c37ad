#!/usr/bin/python3
"""Runs migrate.sh on real nodes with generated topologies, clients and accidents.

It needs RabbitMQ 3.13.7 and 4.2.5. Every tenth seed has three nodes, and those run last. A failing
case keeps its logs in a directory under TMPDIR. If REAL_RABBITMQCTL is set, `rabbitmqctl eval` is
not replaced by erl_call.

It exits with 1 if a case fails, or if fewer than two thirds of 60 or more cases finish in one run.
"""

import argparse
import itertools
import sys
import time
from collections import Counter

from migration_clusters import Pool
from migration_operator import Operator, exit_on_signals, explain
from migration_plans import draw_plan
from migration_trial import Outcome, Trial

DEFAULT_SEEDS = range(1, 61)


def seeds(text):
    first, _, last = text.partition("-")
    if not (numbers := range(int(first), int(last or first) + 1)):
        raise ValueError(text)
    return numbers


def run_case(stoat, pool, plan):
    """Prints the line of this case, and returns its share of the tally."""
    start = time.monotonic()
    trial = Trial(Operator(stoat, pool, f"seed-{plan.seed}"), plan)
    failure = ""
    try:
        with trial.operator:
            trial.perform()
    except Exception as error:  # noqa: BLE001 (the other cases still run)
        failure = f"; {explain(error)}; see {trial.operator.directory}"
    cause = f" ({trial.stop})" if trial.stop else ""
    print(
        f"{'FAILED' if failure else 'ok'}: {plan}: {trial.outcome}{cause}, "
        f"{trial.confirmed} confirmed, {trial.lost} lost, {trial.expired} expired as announced, "
        f"{trial.duplicates} duplicates, {time.monotonic() - start:.0f} s{failure}",
        flush=True,
    )
    return {
        trial.outcome: 1,
        "failed": bool(failure),
        "cases with loss": trial.lost > 0,
        "cases with loss that no TTL can explain": trial.lost > trial.unannounced,
        "confirmed": trial.confirmed,
        "lost": trial.lost,
        "expired as announced": trial.expired,
        "duplicates": trial.duplicates,
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("stoat", metavar="STOAT")
    parser.add_argument("--seeds", metavar="A-B", type=seeds, default=DEFAULT_SEEDS)
    options = parser.parse_args()
    exit_on_signals()
    plans = sorted(map(draw_plan, options.seeds), key=lambda plan: (plan.nodes, plan.upgrades))
    tally = Counter(dict.fromkeys(Outcome, 0))
    for _, group in itertools.groupby(plans, key=lambda plan: plan.nodes):
        with Pool() as pool:
            for plan in group:
                tally.update(run_case(options.stoat, pool, plan))
    print(f"{len(plans)} cases:", ", ".join(f"{count} {what}" for what, count in tally.items()))
    if len(plans) >= len(DEFAULT_SEEDS) and 3 * tally[Outcome.FINISHED] < 2 * len(plans):
        print("FAILED: fewer than two thirds of the cases finished")
        return 1
    return 1 if tally["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
