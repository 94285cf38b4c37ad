#!/usr/bin/python3
"""Runs real clients under faults, and compares Stoat's findings with the clients' own logs.

    Tests/Programs/compare_logs.py STOAT pika|celery|dramatiq|java [OPTION OF STOAT COMPARE...]

Celery and Dramatiq run in the Python of $CLIENTS_PYTHON.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PUBLISH, CONSUME = "Examples/Orders/publish.py", "Examples/Orders/consume.py"
LAST_NODE = "AMQP_URL=${AMQP_URLS##*,} "
PYTHON = f"PYTHONPATH=Tests/Programs {os.environ.get('CLIENTS_PYTHON')} -B -m "
WORKER = "celery -A tasks worker --pool solo --without-mingle --without-gossip"
CELERY = [PYTHON + WORKER, PYTHON + "tasks"]
DRAMATIQ = [PYTHON + "dramatiq actors --processes 1 --threads 2", PYTHON + "actors"]
JARS = ":".join(f"/usr/share/java/{name}.jar" for name in ("amqp-client", "slf4j-api"))
JAVA = f"java -XX:TieredStopAtLevel=1 -cp {JARS} Tests/Programs/Orders.java "
LOSSES = ("lost-without-confirms", "never-resent", "lost-in-flight")
HARMLESS = {"delivered-twice", "closed", "not-followed", "returned", "untested", "completed-twice"}
# The queue type, the commands, and the findings that each program must have.
CASES = {
    "pika": [
        (
            "mirrored",
            [PUBLISH, LAST_NODE + PUBLISH + " --confirm", CONSUME],
            {(0, "lost-without-confirms"), (1, "untouched")}
            | {(2, "lost-in-flight"), (2, "unknown-handling")},
        ),
        ("quorum", [PUBLISH + " --confirm", CONSUME + " --ack"], set()),
    ],
    "celery": [
        ("quorum", ["QUORUM=1 " + each for each in CELERY], {(1, "lost-without-confirms")}),
        ("quorum", ["CAREFUL=1 QUORUM=1 " + each for each in CELERY], set()),
    ],
    "dramatiq": [
        ("quorum", DRAMATIQ, {(1, "lost-without-confirms")}),
        ("quorum", ["CAREFUL=1 " + each for each in DRAMATIQ], set()),
    ],
    "java": [
        (
            "quorum",
            [JAVA + mode for mode in ("publish careless", "consume careless", "consume careful")],
            {(0, "never-resent"), (1, "never-reconnected")},
        ),
        ("quorum", [JAVA + "publish careful", JAVA + "consume careful"], set()),
    ],
}


def check(run, expected):
    application = json.loads((run / "results.json").read_text())["run"]["application"]
    found = {(each["program"], each["kind"]): each["count"] for each in application["findings"]}
    log = "".join(path.read_text() for path in run.glob("apps/*.log"))
    sent, handled = (
        Counter((pid, int(number)) for pid, number in re.findall(verb + r" (\d+)-(\d+)", log))
        for verb in ("sent", "handled")
    )
    # Stoat's drain takes what comes after the last handled message of a publisher.
    last = dict(sorted(handled))
    missing = sum(number < last.get(pid, 0) for pid, number in sent.keys() - handled.keys())
    repeated = sum(count > 1 for count in handled.values())
    lost = sum(count for (_, kind), count in found.items() if kind in LOSSES)
    twice = sum(count for (_, kind), count in found.items() if kind == "delivered-twice")
    print(f"logs: {len(sent)} sent, {missing} missing, {repeated} handled twice")
    print(f"Stoat: {lost} lost, {twice} delivered twice; {found}", flush=True)
    serious = {key for key in found if key[1] not in {*HARMLESS, "never-completed"}}
    assert serious == expected
    assert len(sent) > 50
    # A careless program can write to a closed socket, or discard what it has read, at a failure.
    unseen = 2 * sum(each["recoveries"] for each in application["programs"]) if expected else 0
    assert lost <= missing <= lost + unseen
    assert repeated <= twice


def main(stoat, client, *options):
    for kind, commands, expected in CASES[client]:
        runs = Path(tempfile.mkdtemp(prefix="stoat-apps-"))
        command = [Path(stoat).resolve(), "compare", "--scenario", "Examples/Orders/crash.yaml"]
        command += ["--quiet", "--queue-types", kind, "--runs-directory", runs, *options]
        if client in ("celery", "dramatiq"):
            # With patterns, the worker finishes its delayed tasks.
            command += ["--start-in-order", "--accept", "completed-twice"]
            command += ["--promised-id", r"sent (\S+)", "--completed-id", r"handled (\S+)"]
        command += [word for each in commands for word in ("--app", each)]
        status = subprocess.run(command, cwd=ROOT, check=False).returncode
        check(next(runs.glob("*-crash-*")), expected)
        assert status == (1 if expected else 0)
        shutil.rmtree(runs)


if __name__ == "__main__":
    main(*sys.argv[1:])
