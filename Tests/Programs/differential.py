#!/usr/bin/python3
"""Runs generated pika programs under faults, and compares Stoat's verdicts with their own logs.

    differential.py STOAT FIRST_SEED RUNS JOBS [OPTION OF STOAT COMPARE...]

It fails if a program that lost messages or stopped passes, if a correct one fails, or if 10 % of
the runs, or more than two in a short series, are unknown. Such runs keep their directories.
"""

import json
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve()
FAULTS = {
    "reset": ["fault: reset-clients, target: all"],
    "kill": ["fault: kill, target: n1", "after: 1s, fault: start, target: n1"],
    "crash": [
        "fault: cut-clients, target: n1",
        "after: 1s, fault: kill, target: n1",
        "after: 500ms, fault: reset-clients, target: n1",
        "after: 500ms, fault: heal",
        "after: 500ms, fault: start, target: n1",
    ],
    "isolate": ["fault: isolate, target: n1", "after: 4s, fault: heal"],
    "kill-consumer": ["fault: kill-program, program: 2, downtime: 500ms"],
    "stop-consumer": ["fault: stop-program, program: 2, downtime: 500ms"],
    "pause-consumer": ["fault: pause-program, program: 2, downtime: 1s"],
    "kill-publisher": ["fault: kill-program, program: 1, downtime: 500ms"],
}
# For each choice, the careful values and the careless ones.
CHOICES = {
    "confirms": ([True], [False]),
    "resends": (["same-body", "by-id", "reports-failure"], ["never"]),
    "publisher": (["reconnects"], ["hangs", "exits", "hangs-after-one", "loses-a-thread"]),
    "consumer": (["reconnects"], ["hangs", "exits", "wedges"]),
    "acks": (["late"], ["early", "automatic", "stale-tags", "skips-redelivered"]),
    "rejects": (["none", "requeue-once", "first-attempt", "copy"], ["redelivered"]),
    "retry": (["at-least-once", "at-least-once", "none"], ["at-most-once", "mistyped"]),
    "prefetch": ([1, 10, 100], [1, 10, 100]),
    "threads": ([1, 1, 2], [2]),
    "declares": (["on-its-connection", "on-another"], ["on-another"]),
    "ids": (["unique", "unique", "per-channel"], ["per-channel"]),
    "replies": (["none", "none", "new-queue"], ["old-queue"]),
    "events": (["none", "none", "binds-again"], ["binds-once"]),
    "persistent": ([True], [False]),
}
# Without a check, Stoat does not let the consumer finish, so the last seconds tell nothing.
BACKLOG_SECONDS = 3


def is_correct(choices):
    discards = choices["rejects"] == "first-attempt" and choices["retry"] == "none"
    return not discards and all(choices[key] in CHOICES[key][0] for key in CHOICES)


def read_log(directory, margin):
    """How many messages were sent and never handled, and whether a program stopped working."""
    lines = [line.split() for line in (directory / "log").read_text().splitlines()]
    sent = {line[2]: float(line[0]) for line in lines if line[1] == "sent"}
    handled = {line[2] for line in lines if line[1] == "handled"}
    # A publisher may stop at its first message, which is nacked if the queue has no leader yet.
    end = max(sent.values(), default=0) - margin
    missing = sum(order not in handled and time <= end for order, time in sent.items())
    return missing, any(line[1] == "stopped" for line in lines)


def draw(draws):
    choices = {key: draws.choice(CHOICES[key][draws.random() < 0.1]) for key in CHOICES}
    if choices["publisher"] == "loses-a-thread":
        choices["threads"] = 2
    # A resend with a new body is recognisable only by its ID.
    if choices["resends"] == "by-id":
        choices["ids"] = "unique"
    if choices["acks"] in ("stale-tags", "skips-redelivered"):
        choices["prefetch"] = 100
    # Only a classic queue has transient messages, and it has no at-least-once dead-lettering.
    # A copy takes the place of a retry queue.
    if not choices["persistent"] or choices["rejects"] == "copy":
        choices["retry"] = "none"
    return choices


def run(stoat, seed, options):
    draws = random.Random(seed)
    choices = draw(draws)
    fault = draws.choice(sorted(FAULTS))
    # The wire shows neither what follows an ack, nor a publish into a socket that is closed.
    drops_unsent = not choices["confirms"] or choices["resends"] == "never"
    needs_check = choices["acks"] in ("early", "automatic") or drops_unsent
    check = shlex.join([sys.executable, str(HERE), "--check"]) if needs_check else "true"
    has_check = needs_check or draws.random() < 0.3
    directory = Path(tempfile.mkdtemp(prefix=f"stoat-differential-{seed}-"))
    first, *others = FAULTS[fault]
    steps = ", ".join(f"{{{step}}}" for step in [f"at: 2s, {first}", *others])
    (directory / "s.yaml").write_text(
        f"{{name: s, summary: S., net-tick: 2s, tail: 7s, steps: [{steps}]}}"
    )
    command = [stoat, "compare", "--quiet", "--scenario", "s.yaml"]
    command += ["--queue-types", "quorum" if choices["persistent"] else "classic"]
    command += ["--accept", "1:never-resent"] if choices["resends"] == "reports-failure" else []
    command += ["--check", check] if has_check else []
    for role in ("publish", "consume"):
        program = [sys.executable, str(HERE.with_name("generated.py")), role, json.dumps(choices)]
        command += ["--app", "exec " + shlex.join(program)]
    result = subprocess.run(
        [*command, *options], cwd=directory, capture_output=True, text=True, check=False
    )
    missing, has_stopped = read_log(directory, 0 if has_check else BACKLOG_SECONDS)
    truth = "broken" if missing or has_stopped else "correct" if is_correct(choices) else "lucky"
    verdict = {0: "valid", 1: "invalid", 2: "unknown"}.get(result.returncode, "error")
    is_wrong = (truth, verdict) in [("broken", "valid"), ("correct", "invalid")]
    if is_wrong or verdict in ("unknown", "error"):
        print(f"seed {seed}, {fault}: {truth} ({missing} missing) is {verdict}; {choices}")
        print(result.stdout, result.stderr, directory, flush=True)
    else:
        shutil.rmtree(directory)
    return truth, verdict, is_wrong or verdict == "error"


def main(stoat, first, runs, jobs, *options):
    seeds = range(int(first), int(first) + int(runs))
    with ThreadPoolExecutor(int(jobs)) as pool:
        results = list(pool.map(lambda seed: run(Path(stoat).resolve(), seed, options), seeds))
    for (truth, verdict), count in sorted(Counter(result[:2] for result in results).items()):
        print(f"{count:4} {truth} programs are {verdict}")
    unknown = sum(result[1] == "unknown" for result in results)
    assert not any(result[2] for result in results)
    assert unknown <= 2 or unknown < 0.1 * len(results)


if __name__ == "__main__":
    if sys.argv[1] == "--check":
        lost, _ = read_log(Path(), 0)
        sys.exit(f"{lost} orders were never handled" if lost else 0)
    main(*sys.argv[1:])
