#!/usr/bin/python3
"""Runs generated pika programs under faults, and compares Stoat's verdicts with their planted bugs.

    differential.py STOAT FIRST_SEED RUNS JOBS [OPTION OF STOAT COMPARE...]

It fails if a program with a bug passes, even one that the run did not trigger; if a correct one
fails; or if 10 % of the runs, or more than two in a short series, are unknown. Such runs keep their
directories.

No protocol point aims at transient messages or at-most-once dead-lettering, which lose work only if
a node fails at the right moment. Programs with no other bug are counted apart, as fragile.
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


def run(stoat, seed, options):
    draws = random.Random(seed)
    choices = draw(draws)
    fault = draws.choice(sorted(FAULTS))
    directory = Path(tempfile.mkdtemp(prefix=f"stoat-differential-{seed}-"))
    first, *others = FAULTS[fault]
    steps = ["at: 2s, fault: protocol-faults", f"when: step 0 proved, within: 5m, {first}", *others]
    steps = ", ".join(f"{{{step}}}" for step in steps)
    (directory / "s.yaml").write_text(
        f"{{name: s, summary: S., net-tick: 2s, tail: 7s, steps: [{steps}]}}"
    )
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
    retry = choices["retry"].replace("at-most-once", "at-least-once")
    is_fragile = is_correct(choices | {"persistent": True, "retry": retry})
    truth = "correct" if is_correct(choices) else "fragile" if is_fragile else "broken"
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
