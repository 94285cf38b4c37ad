"""An application's history, with each retried or dead-lettered message in its first queue."""

import json
from collections.abc import Iterable
from typing import Any

Event = dict[str, Any]


def fold(lines: Iterable[str]) -> list[str]:
    """Of a message that was rejected or changed queues, only the first acked delivery remains."""
    events: list[Event] = [json.loads(line) for line in lines]
    operations = {event["op"]: event for event in events if event.get("event") == "invoked"}
    origins = {each["message"]: each["queue"] for each in operations.values() if "message" in each}
    receipts = {
        (event["session"], event["tag"]): event
        for event in events
        if event.get("event") == "delivered" or event.get("answer") == "message"
    }
    moved = {
        receipt["message"]
        for receipt in receipts.values()
        if operations.get(receipt.get("op"), receipt)["queue"] != origins[receipt["message"]]
    }
    acked: dict[str, Event] = {}
    for event in events:
        if event.get("event") == "settled":
            receipt = receipts[event["session"], event["tag"]]
            if event["kind"] == "discard":
                moved.add(receipt["message"])
            elif event["kind"] == "ack":
                acked.setdefault(receipt["message"], receipt)

    folded = []
    for event in events:
        receipt = receipts.get((event.get("session"), event.get("tag")), {})
        if receipt.get("message") not in moved:
            folded.append(event)
            continue
        if event["event"] == "completed":
            folded.append({**event, "answer": "empty"})
        if acked.get(receipt["message"]) is receipt:
            delivery = {**event, "event": "delivered", "queue": origins[receipt["message"]]}
            folded.append(delivery if event is receipt else event)
    return [json.dumps(event) for event in folded]
