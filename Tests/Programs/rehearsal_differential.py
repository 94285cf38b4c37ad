#!/usr/bin/python3
"""Runs programs of differential.py through compare and rehearse, and requires the same findings.

    rehearsal_differential.py STOAT JOBS [NAME...]

Both commands kill the only node once, unless a program fails the rehearsal without a fault.
It needs RabbitMQ 3.13.7.
"""

import json
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from differential import CHOICES, FAULTS
from rehearsal_exports import SOURCE, export, kinds, rehearse

PROGRAM = Path(__file__).resolve().with_name("generated.py")
CAREFUL = {key: values[0][0] for key, values in CHOICES.items()} | {"retry": "none", "prefetch": 10}
# The careless choices of each program, and the finding that they must cause.
PROGRAMS = {
    "careful": ({}, None),
    "retries-by-copy": ({"rejects": "copy", "resends": "by-id"}, None),
    "requeues": ({"rejects": "requeue-once", "threads": 2}, None),
    "calls-and-subscribes": ({"replies": "new-queue", "events": "binds-again"}, None),
    "discards": ({"rejects": "first-attempt"}, "discarded"),
    "mistypes-its-retry": ({"rejects": "first-attempt", "retry": "mistyped"}, "dead-letter-unroutable"),
    "publisher-hangs": ({"publisher": "hangs"}, "never-reconnected"),
    "publisher-exits": ({"publisher": "exits"}, "exited"),
    "publisher-hangs-after-one": ({"publisher": "hangs-after-one"}, "stalled"),
    "publisher-loses-a-thread": ({"publisher": "loses-a-thread", "threads": 2}, "stalled"),
    "consumer-hangs": ({"consumer": "hangs"}, "never-reconnected"),
    "consumer-wedges": ({"consumer": "wedges"}, "never-consumed-again"),
    "binds-once": ({"events": "binds-once"}, "never-consumed-again"),
}
# These depend on which messages are in flight or waiting at the moment of the kill.
BY_CHANCE = {"delivered-twice", "not-followed", "never-resent", "unknown-outcome", "unknown-recovery"}


def definitions(choices):
    """The queues as generated.py declares them."""
    if choices["retry"] == "none":
        return export({"jobs": {}}, {"events": "fanout"})
    route = {"x-dead-letter-exchange": ""}
    jobs = route | {"x-dead-letter-routing-key": "wait"}
    wait = route | {"x-dead-letter-routing-key": "job", "x-message-ttl": 300}
    return export({"jobs": jobs, "wait": wait}, {"events": "fanout"})


def compare(stoat, directory, programs, has_fault):
    first, *others = FAULTS["kill"]
    steps = ", ".join(f"{{{step}}}" for step in [f"at: 8s, {first}", *others])
    (directory / "s.yaml").write_text(f"{{name: s, summary: S., tail: 7s, steps: [{steps}]}}")
    scenario = "s.yaml" if has_fault else "none"
    command = [stoat, "compare", "--quiet", "--scenario", scenario, "--rabbitmq", SOURCE]
    command += ["--nodes", "1", "--queue-types", "quorum", "--runs-directory", "compared"]
    result = subprocess.run([*command, *programs], cwd=directory, capture_output=True, check=False)
    record = json.loads(next(directory.glob("compared/2*/results.json")).read_text())
    return result.returncode, kinds(record["run"]["application"]["findings"])


def run(stoat, name):
    careless, expected = PROGRAMS[name]
    choices = CAREFUL | careless
    directory = Path(tempfile.mkdtemp(prefix=f"stoat-{name}-"))
    programs = []
    for role in ("publish", "consume"):
        words = [sys.executable, str(PROGRAM), role, json.dumps(choices)]
        programs += ["--app", "exec " + shlex.join(words)]
    result, runs = rehearse(
        stoat, directory, definitions(choices), "--inject", "kill@rebind-1", *programs
    )
    status, compared = compare(stoat, directory, programs, has_fault=len(runs) > 1)
    rehearsed = kinds(runs[-1]["findings"])
    agrees = compared - BY_CHANCE == rehearsed - BY_CHANCE and status == result.returncode
    is_right = agrees and (expected in rehearsed if expected else status == 0)
    print(
        f"{'ok' if is_right else 'FAILED'}: {name}: compare {status} {sorted(compared)}, "
        f"rehearse {result.returncode} {sorted(rehearsed)}",
        flush=True,
    )
    if is_right:
        shutil.rmtree(directory)
    else:
        print(result.stdout, result.stderr, directory, flush=True)
    return is_right


def main(stoat, jobs, *names):
    with ThreadPoolExecutor(int(jobs)) as pool:
        results = list(pool.map(lambda name: run(Path(stoat).resolve(), name), names or PROGRAMS))
    assert all(results)


if __name__ == "__main__":
    main(*sys.argv[1:])
