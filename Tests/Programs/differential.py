#!/usr/bin/python3
"""Runs generated pika programs under faults, and compares Stoat's verdicts with their planted bugs.

    differential.py STOAT FIRST_SEED RUNS JOBS [OPTION OF STOAT COMPARE...]

It fails if a program with a bug passes, even one that the run did not trigger; if a correct one
fails; or if 10 % of the runs, or more than two in a short series, are unknown. Such runs keep their
directories.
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
RESTARTS = ("kill-consumer", "stop-consumer", "kill-publisher")
# No protocol point loses a transient message or a dead letter. These steps come first for programs
# that have such messages: nodes fail while a backlog waits, or while a dead letter is on its way.
BACKLOG = [
    "at: 2s, fault: kill-program, program: 2, downtime: 4s",
    "after: 2s, fault: kill, target: all",
    "after: 500ms, fault: start, target: all",
]
DEAD_LETTER = [
    "at: 2s, fault: slow-links, target: n1, conditions: {delay: 250ms}",
    "at: 2s, fault: slow-links, target: n2, conditions: {delay: 250ms}",
    "when: dead letter sent, from: 6s, within: 1m, fault: kill-host, target: trigger",
    "after: 1s, fault: heal",
    "after: 500ms, fault: start, target: step 2",
]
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


def is_correct(choices):
    """A rejection is harmless if it leads to a retry, and a retry queue if nothing reaches it."""
    if choices["rejects"] in ("first-attempt", "redelivered"):
        choices = choices | {"rejects": "none" if choices["retry"] == "at-least-once" else "lost"}
    else:
        choices = choices | {"retry": "none"}
    return all(choices[key] in CHOICES[key][0] for key in CHOICES)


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


def scenario(choices, fault):
    steps = []
    if not choices["persistent"]:
        steps = BACKLOG
    elif choices["rejects"] == "first-attempt" and choices["retry"].startswith("at-"):
        # A consumer with automatic acks rejects nothing.
        steps = [] if choices["acks"] == "automatic" else DEAD_LETTER
    groups = [["fault: protocol-faults"], FAULTS[fault]]
    # A restart after the points would cure a program that they have left broken.
    for first, *others in groups[::-1] if fault in RESTARTS else groups:
        delay = "" if steps and "protocol-faults" in steps[-1] else "delay: 3s, "
        start = f"when: step {len(steps) - 1} proved, {delay}within: 7m" if steps else "at: 2s"
        steps = [*steps, f"{start}, {first}", *others]
    listed = ", ".join(f"{{{step}}}" for step in steps)
    return f"{{name: s, summary: S., net-tick: 2s, tail: 7s, steps: [{listed}]}}"


def run(stoat, seed, options):
    draws = random.Random(seed)
    choices = draw(draws)
    fault = draws.choice(sorted(FAULTS))
    directory = Path(tempfile.mkdtemp(prefix=f"stoat-differential-{seed}-"))
    (directory / "s.yaml").write_text(scenario(choices, fault))
    command = [stoat, "compare", "--quiet", "--scenario", "s.yaml"]
    command += ["--queue-types", "quorum" if choices["persistent"] else "classic"]
    command += ["--accept", "completed-twice"]
    command += ["--promised-id", r"^sent (\S+)", "--completed-id", r"^handled (\S+)"]
    for role in ("publish", "consume"):
        program = [sys.executable, str(HERE.with_name("generated.py")), role, json.dumps(choices)]
        command += ["--app", "exec " + shlex.join(program)]
    result = subprocess.run(
        [*command, *options], cwd=directory, capture_output=True, text=True, check=False
    )
    truth = "correct" if is_correct(choices) else "broken"
    verdict = {0: "valid", 1: "invalid", 2: "unknown"}.get(result.returncode, "error")
    is_wrong = (truth, verdict) in [("broken", "valid"), ("correct", "invalid")]
    if is_wrong or verdict in ("unknown", "error"):
        print(f"seed {seed}, {fault}: {truth} is {verdict}; {choices}")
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
    main(*sys.argv[1:])
