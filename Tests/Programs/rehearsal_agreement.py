#!/usr/bin/python3
"""Rehearses the topologies and pika clients of migration_generated.py, and compares each result with
the clients' own log.

    rehearsal_agreement.py STOAT FIRST_SEED RUNS JOBS [OTHER_STOAT]

With OTHER_STOAT, it rehearses the scripts that this other program writes. It fails if a rehearsal
and its log disagree about loss, if one fails for no reason, or if more than two are unknown. Such
cases keep their directories. It needs RabbitMQ 3.13.7 and 4.2.5.
"""

import shlex
import shutil
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from migration_application import DEAD_LETTER_EXCHANGE
from migration_clients import DEAD_LETTERS, EXCHANGE
from migration_clusters import USER
from migration_operator import BLUE_GREEN
from migration_plans import draw_plan
from rehearsal_exports import TARGET, export, kinds, policy, rehearse

PROGRAM = Path(__file__).resolve().with_name("rehearsal_program.py")
MAX_UNKNOWN = 2


def definitions(plan):
    queues = {DEAD_LETTERS: {}} | {queue.name: queue.arguments for queue in plan.queues}
    bindings = [(DEAD_LETTER_EXCHANGE if name == DEAD_LETTERS else EXCHANGE, name) for name in queues]
    policies = [policy(each.name, f"^{each.name}$", each.policy) for each in plan.queues if each.policy]
    exchanges = {EXCHANGE: "direct", DEAD_LETTER_EXCHANGE: "fanout"}
    rights = {"user": USER, "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}
    users = {"users": [{"name": USER, "tags": []}], "permissions": [rights]}
    return export(queues, exchanges, bindings, policies) | users


def programs(plan):
    def command(*words):
        return "exec " + shlex.join([sys.executable, "-B", str(PROGRAM), str(plan.seed), *words])

    consumers = [DEAD_LETTERS] + [queue.name for queue in plan.queues if queue.consumer]
    commands = [command("consume", name) for name in consumers]
    for queue in plan.queues:
        flows = range(0 if queue.backlog else len(queue.flows))
        commands += [command("publish", queue.name, str(number)) for number in flows]
    options = ["--setup", command("fill"), "--check", command("drain")]
    # The publishers report a nack to their callers.
    options += ["--accept", "never-resent"]
    return options + [word for each in commands for word in ("--app", each)]


def missing(directory):
    lines = [line.split() for line in (directory / "log").read_text().splitlines()]
    completed = {tuple(line[1:]) for line in lines if line[0] == "completed"}
    return sum(tuple(line[1:]) not in completed for line in lines if line[0] == "confirmed")


def judge(account, lost):
    """One word for how the rehearsal compares with the log."""
    if account["verdict"] == "unknown":
        return "unknown"
    if account["verdict"] == "valid":
        return "WRONG" if lost else "passed"
    if "step-failed" in kinds(account["findings"]) and not account["total"]["lost"]:
        return "stopped"
    return "lost" if lost and account["total"]["lost"] else "WRONG"


def run(stoat, seed, other):
    plan = draw_plan(seed)
    directory = Path(tempfile.mkdtemp(prefix=f"stoat-agreement-{seed}-"))
    options = ["--route", plan.route, "--inject", "none"]
    options += ["--target-version", TARGET] if plan.upgrades or plan.route == BLUE_GREEN else []
    if other:
        rehearse(other, directory, definitions(plan), *options, "--dry-run", "--output", "other")
        options += ["--script", "other/migrate.sh"]
    result, runs = rehearse(stoat, directory, definitions(plan), *options, *programs(plan))
    assert runs, result.stderr
    lost = missing(directory)
    outcome = judge(runs[0], lost)
    counts = f"{runs[0]['total']['lost']} lost of {runs[0]['total']['confirmed']}, {lost} by the log"
    print(f"{outcome}: seed {seed}, {plan.route}: {counts}; {runs[0]['problems'][:1]}", flush=True)
    if outcome in ("WRONG", "unknown"):
        print(result.stdout, directory, flush=True)
    else:
        shutil.rmtree(directory)
    return outcome


def main(stoat, first, runs, jobs, other=None):
    seeds = range(int(first), int(first) + int(runs))
    stoat, other = Path(stoat).resolve(), other and Path(other).resolve()
    with ThreadPoolExecutor(int(jobs)) as pool:
        tally = Counter(pool.map(lambda seed: run(stoat, seed, other), seeds))
    print(dict(tally))
    assert not tally["WRONG"] and tally["unknown"] <= MAX_UNKNOWN


if __name__ == "__main__":
    main(*sys.argv[1:])
