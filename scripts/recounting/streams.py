"""Streams: which acked messages the readers of the whole log did not find.

A message that is published in the drain marks the end of the log. A reader that first subscribes in
the drain and receives such a marker has read all that was confirmed before the marker's publish.
"""

from dataclasses import dataclass
from typing import Any

FOREVER = float("inf")


@dataclass
class FinalRead:
    """The messages that one reader found, and before which instant it must have found them."""

    messages: set[str]
    horizon: float


def final_reads(history: Any, queue: int) -> list[FinalRead]:
    """The reads of a stream that reached its end."""
    drain_at, drain = history.phases.get("drain", (FOREVER, FOREVER))
    early = {o.client for o in history.operations if o.queue == queue and o.order < drain}
    found: dict[int, set[str]] = {}
    for delivery in history.deliveries:
        client = history.sessions[delivery.session].client
        if delivery.queue == queue and client not in early:
            found.setdefault(client, set()).add(delivery.message)
    reads = []
    for messages in found.values():
        known = [history.messages[id] for id in messages if id in history.messages]
        markers = [message.invoked for message in known if message.order > drain]
        if markers:
            reads.append(FinalRead(messages, max(drain_at, *markers)))
    return reads


def count(history: Any, queue: int) -> dict[str, int]:
    """The outcomes of the messages that were published to a stream before the drain."""
    _, drain = history.phases.get("drain", (FOREVER, FOREVER))
    messages = [m for m in history.messages.values() if m.queue == queue and m.order < drain]
    read = {delivery.message for delivery in history.deliveries if delivery.queue == queue}
    reads = final_reads(history, queue)
    confirmed = [m for m in messages if m.end == "confirmed"]
    missing = {m.id for m in confirmed
               if any(m.ended <= final.horizon and m.id not in final.messages for final in reads)}
    unread = {m.id for m in confirmed} - read
    figures = {end: sum(m.end == end for m in messages)
               for end in ("confirmed", "doubtful", "refused", "returned")}
    return figures | {
        "attempts": len(messages),
        "delivered": len(confirmed) - len(unread),
        "recovered": sum(m.end == "doubtful" and m.id in read for m in messages),
        "lost": len(missing & unread),
        "dropped-unacknowledged": len(missing - unread),
        "undrained-confirmed": len(unread - missing),
        "unaccounted": len(unread - missing),
    }
