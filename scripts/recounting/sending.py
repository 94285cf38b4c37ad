"""What is sure of the brokers: since when they can have sent a message, which sessions lived on,
what disturbed them, and when a queue was proved empty.
"""

from bisect import bisect_left
from collections import deque
from typing import Any

from recounting.history import NEVER

ILL = (("process", False), ("port_open", False), ("serving", False))


class Proof:
    """That a queue was empty, or that it was gone with all that was in it, which settles no ack."""

    def __init__(self, event):
        self.at, self.settles, self.is_refuted = event["at"], event["kind"] == "drained", False


def proofs(history):
    """The proofs of each queue."""
    found = {queue: [] for queue in history.queues}
    for event, _ in history.broker:
        seen = event.get("evidence", {})
        forgotten = event["kind"] == "undrained" and seen.get("well") and seen.get("strangers")
        if event["kind"] == "drained" or forgotten and len(seen["strangers"]) == len(
                history.header["nodes"]):
            found[event["queue"]].append(Proof(event))
    return found


def disturbed_since(history: Any) -> float:
    """From when on the brokers were disturbed; NEVER (before everything) if nobody knows."""
    first_use = min((m.order for m in history.messages.values()), default=float("inf"))
    fault_at, fault_order = min(
        ((event["at"], order) for event, order in history.faults),
        default=(float("inf"), float("inf")))
    since, leaders = fault_at, {}
    for event, order in history.broker:
        if order > fault_order or event["at"] >= history.done:
            break
        if not _is_trouble(event, leaders):
            continue
        if order > first_use:
            return NEVER
        if event["kind"] in ("node-down", "partitioned"):
            since = min(since, event["at"])
    return since


def _is_trouble(event, leaders):
    kind, seen = event["kind"], event.get("evidence", {})
    if kind == "leader":
        before = leaders.get(event["queue"])
        leaders[event["queue"]] = event.get("node")
        return len(seen.get("leaders", ())) > 1 or before not in (None, event.get("node"))
    if kind == "node-state":
        return (any(seen.get(name) is value for name, value in ILL)
                or bool(seen.get("partitioned")) or bool(seen.get("unseen")))
    return kind in ("node-down", "partitioned", "boot-retried")


def date(history):
    """Notes of each delivery since when it can have been sent, and of each session when it surely
    still was alive.
    """
    since = disturbed_since(history)
    anew = [order for event, order in history.faults if event["stage"] == "began"]
    anew += [order for event, order in history.broker
             if event["kind"] in ("leader", "node-down", "partitioned")]
    for session in history.sessions.values():
        if session.deliveries or session.answers:
            _date(session, history, since, sorted(anew))


def _date(session, history, disturbed, anew):
    channel, answers = session.opened, deque(session.answers)
    for delivery in session.deliveries:
        while answers and answers[0][0] < delivery.order:
            channel = max(channel, answers.popleft()[1].invoked)
        message = history.messages.get(delivery.message)
        asked = [delivery.get] if delivery.get else session.consumers
        channel = max(
            channel, message.invoked if message and message.order < delivery.order else NEVER,
            min((operation.invoked for operation in asked), default=NEVER))
        delivery.sent = delivery.sent_counted = min(channel, delivery.at)
    session.lived = max([channel] + [operation.invoked for _, operation in answers])
    if session.consumers and not any(d.get for d in session.deliveries):
        _date_by_room(session, disturbed, anew)


def _date_by_room(session, disturbed, anew):
    """The k-th push to a consumer needs the settlement that made room for it. From a session's
    second subscription on, it is unknown which consumer a push is for.
    """
    consumer = session.consumers[0]
    if consumer.prefetch == 0:
        return
    room = counted = NEVER
    is_kept = True
    second = session.consumers[1].written if len(session.consumers) > 1 else float("inf")
    for place, delivery in enumerate(session.deliveries):
        if delivery.order > second:
            delivery.sent = delivery.sent_counted = max(delivery.sent, room)
            continue
        if delivery.at < disturbed and is_kept:
            freed = place - consumer.prefetch
            if freed >= 0:
                is_kept = freed < len(session.settled) and session.settled[freed] <= delivery.at
                room = max(room, session.settled[freed]) if is_kept else room
        times = 2 + bisect_left(anew, delivery.order) - bisect_left(anew, consumer.order)
        freed = place - consumer.prefetch * times
        if 0 <= freed < len(session.settled):
            counted = max(counted, session.settled[freed])
        delivery.sent = max(delivery.sent, room)
        delivery.sent_counted = max(delivery.sent, counted)


def lived_after(history, session, instant):
    """Whether a session surely was alive after an instant."""
    return session.lived > instant or history.is_whole and session.lost is None
