#!/usr/bin/python3
"""Runs careful programs through the scenario `application`, which each must survive every time.

    application_gate.py STOAT RUNS celery,dramatiq,aio-pika,java [OPTION OF STOAT COMPARE...]

All but Java run in the Python of $CLIENTS_PYTHON. A run that does not pass keeps its directory.
"""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from compare_logs import CASES, PYTHON, ROOT

PROGRAMS = {client: cases[-1][1] for client, cases in CASES.items()}
PROGRAMS["aio-pika"] = [PYTHON + "async_orders " + role for role in ("publish", "consume")]


def survives(stoat, client, options):
    command = [stoat, "compare", "--quiet", "--scenario", "application", "--queue-types", "quorum"]
    command += ["--start-in-order"] if client in ("celery", "dramatiq") else []
    command += [word for each in PROGRAMS[client] for word in ("--app", each)]
    runs = tempfile.mkdtemp(prefix="gate-")
    command += ["--runs-directory", runs, *options]
    has_passed = subprocess.run(command, cwd=ROOT, check=False).returncode == 0
    if has_passed:
        shutil.rmtree(runs)
    return has_passed


def main(stoat, runs, clients, *options):
    passes = {
        client: sum(survives(Path(stoat).resolve(), client, options) for _ in range(int(runs)))
        for client in clients.split(",")
    }
    print(f"passes of {runs}: {passes}")
    assert set(passes.values()) == {int(runs)}


if __name__ == "__main__":
    main(*sys.argv[1:])
