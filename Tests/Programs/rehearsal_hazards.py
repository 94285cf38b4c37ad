#!/usr/bin/python3
"""Rehearses released scripts on exports where they fail, and today's on the same ones.

    rehearsal_hazards.py STOAT [released|current] [NAME...]

Apart from the number of nodes and the target, it chooses only --script and --route. It needs
RabbitMQ 3.13.7 and 4.2.5.
"""

import sys
import tarfile
import tempfile
from pathlib import Path

from rehearsal_exports import TARGET, export, kinds, policy, rehearse

SCRIPTS = sorted(Path(__file__).resolve().parents[1].glob("Fixtures/*/lossy-procedures.tar.gz"))
FULL = {"x-max-length": 150, "x-overflow": "reject-publish"}
# Generated consumers republish only into queues without a limit. So here the deleted exchange does
# not end the rehearsal before its ways back.
UNREACHED = {"x-max-length": 1_000_000}


def bound(queues, policies=()):
    exchanges = {"events": "direct", "dlx": "fanout"}
    bindings = [("dlx" if name == "dead" else "events", name) for name in queues]
    return export(queues, exchanges, bindings, policies)


def partly_routed():
    """Of the two keys of jobs, only one has a binding on its dead-letter exchange."""
    queues = {"jobs": {"x-dead-letter-exchange": "dlx"}, "dead": {}}
    definitions = export(queues, {"events": "direct", "dlx": "direct"}, [("events", "jobs"), ("dlx", "dead")])
    definitions["bindings"].append(definitions["bindings"][0] | {"routing_key": "dead"})
    return definitions


def blocks_dead_letters(runs):
    return any("dead-letter-strategy of the queue jobs" in problem for problem in runs[0]["problems"])


def lost_from(queue, steps):
    def holds(runs):
        rows = [row for run in runs for row in run["losses"] if row["route"].endswith(" " + queue)]
        return any(step.startswith(steps) for row in rows for step in row["published_in"])

    return holds


def was_refused(runs):
    return "refused" in kinds(runs[0]["findings"]) and "no exchange" in runs[0]["problems"][0]


def has_no_way_back(runs):
    return runs[0]["verdict"] == "valid" and "the rollback failed" in runs[-1]["problems"][0]


# The route, the export, and how the released script must fail.
CASES = {
    "stripped-policy": (
        "in-place",
        bound(
            {"urgent": {"x-max-priority": 5}, "dead": {}},
            [policy("work", "^urgent$", {"dead-letter-exchange": "dlx"})],
        ),
        lost_from("urgent", ("unmirror", "flags")),
    ),
    "user-id": ("blue-green", bound({"orders": UNREACHED}), lost_from("orders", "undo")),
    "full-queue": (
        "blue-green",
        bound({"orders": FULL | {"x-queue-type": "quorum", "x-delivery-limit": 5}, "audit": FULL}),
        lost_from("orders", ("stop", "consume", "carry")),
    ),
    "deleted-exchange": ("in-place", bound({"tasks": {}}), was_refused),
    "partly-routed": ("in-place", partly_routed(), blocks_dead_letters),
    "bound-queue": ("in-place", bound({"orders": UNREACHED}), has_no_way_back),
}


def run_case(stoat, name, is_released, directory):
    route, definitions, is_caught = CASES[name]
    options = ["--target-version", TARGET, "--route", route]
    if is_released:
        for path in SCRIPTS:
            with tarfile.open(path) as archive:
                for member in archive:
                    if member.isfile() and member.name.startswith(name + "/"):
                        content = archive.extractfile(member).read()
                        (directory / Path(member.name).name).write_bytes(content)
        options += ["--script", "migrate.sh"]
    result, runs = rehearse(stoat, directory, definitions, *options)
    assert result.returncode == is_released, result.stdout + result.stderr
    assert not is_released or is_caught(runs), result.stdout
    lost = sum(run["total"]["lost"] for run in runs)
    outcome = "caught" if is_released else "passed"
    print(f"ok: {outcome} {name} in {len(runs)} runs, with {lost} messages lost", flush=True)


def main(stoat, *words):
    scripts = [each for each in ("released", "current") if each in words] or ["released", "current"]
    for name in [word for word in words if word not in scripts] or CASES:
        for script in scripts:
            with tempfile.TemporaryDirectory(prefix="hazard-") as path:
                run_case(Path(stoat).resolve(), name, script == "released", Path(path))


if __name__ == "__main__":
    main(*sys.argv[1:])
