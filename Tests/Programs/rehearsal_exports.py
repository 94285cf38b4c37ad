"""Writes exports for the tests of stoat rehearse, and reads what a rehearsal stored."""

import json
import subprocess

SOURCE, TARGET = "3.13.7", "4.2.5"
MIRRORED = {"ha-mode": "all", "ha-sync-mode": "automatic"}


def policy(name, pattern, settings, priority=5):
    entry = {"vhost": "/", "name": name, "pattern": pattern, "apply-to": "queues"}
    return entry | {"priority": priority, "definition": MIRRORED | settings}


def export(queues, exchanges=None, bindings=(), policies=()):
    """`queues` has arguments and `exchanges` types, by name. A binding's key is its queue's name."""
    lasting = {"vhost": "/", "durable": True, "auto_delete": False}
    to_queue = {"vhost": "/", "destination_type": "queue", "arguments": {}}
    return {
        "rabbit_version": SOURCE,
        "vhosts": [{"name": "/"}],
        "policies": [policy("ha", ".*", {}, priority=0), *policies],
        "queues": [lasting | {"name": name, "arguments": each} for name, each in queues.items()],
        "exchanges": [
            lasting | {"name": name, "type": kind, "arguments": {}}
            for name, kind in (exchanges or {}).items()
        ],
        "bindings": [
            to_queue | {"source": source, "destination": queue, "routing_key": queue}
            for source, queue in bindings
        ],
    }


def rehearse(stoat, directory, definitions, *options):
    """Returns the finished process, and the account of each run."""
    (directory / "export.json").write_text(json.dumps(definitions))
    command = [stoat, "rehearse", "--definitions", "export.json", "--nodes", "1", "--quiet", *options]
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    records = [json.loads(path.read_text()) for path in directory.glob("runs/*/rehearsal.json")]
    return result, [run["account"] for record in records for run in record["runs"]]


def kinds(findings):
    return {finding["kind"] for finding in findings if not finding.get("accepted")}
