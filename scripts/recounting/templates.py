"""The messages of the churned and bound queues that were declared with a queue's settings.

The recount counts their acks and deliveries. It does not decide why a message is missing, nor which
bindings were in force, so for routed messages it has only a lower bound of what is missing.
"""

from dataclasses import dataclass
from typing import Any


@dataclass
class SideCount:
    """What the clients of one template saw."""

    # Deliveries of confirmed messages, once per message and queue.
    delivered: int = 0
    # Confirmed messages that no queue delivered.
    missing: int = 0
    late: int = 0
    is_routed: bool = False


def count(history: Any, queue: int) -> SideCount:
    """Counts the operations that the history records for a template."""
    side = SideCount()
    stages: dict[tuple[Any, ...], list[str]] = {}
    receivers: dict[tuple[Any, ...], set[int]] = {}
    probes: set[tuple[Any, ...]] = set()
    for event, _ in history.broker:
        if event["kind"] != "queue-operation" or event["queue"] != queue:
            continue
        operation = event["evidence"]
        if "witness" in operation:
            continue
        if "routing" in operation:
            side.is_routed = True
            function = operation["routing"]["function"]
            key: tuple[Any, ...] = (operation.get("publisher"), operation.get("message"))
        else:
            function = operation["function"]
            key = (event["node"], operation["number"], operation.get("message"))
        if function == "publish":
            stages.setdefault(key, []).append(operation["stage"])
        elif function == "probe" and operation["stage"] == "ok":
            probes.add(key)
        elif function in ("get", "receive") and operation["stage"] == "ok":
            receivers.setdefault(key, set()).add(operation["number"])
    for key, seen in stages.items():
        if "ok" in seen:
            side.delivered += len(receivers.get(key, ()))
            side.missing += key not in receivers
            side.late += "info" in seen
    # The confirmed probes of the audit count only if they are missing.
    side.missing += len(probes - receivers.keys())
    return side


def add(side: SideCount, figures: dict[str, Any], stored_confirmed: int) -> int:
    """Adds a template's messages to the figures of its queue, and returns how many are missing.

    Until they are explained, those count as lost.
    """
    missing = side.missing
    if side.is_routed:
        missing = max(missing, stored_confirmed - figures["confirmed"] - side.delivered)
    for name in ("attempts", "confirmed", "delivered", "deliveries", "first-deliveries"):
        if name in figures:
            figures[name] += side.delivered
    for name in ("attempts", "confirmed", "lost"):
        figures[name] += missing
    figures["late-confirms"] += side.late
    return missing
