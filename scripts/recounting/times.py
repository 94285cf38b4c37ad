"""How long publishers tried in vain, how soon they were answered after a repair, and how many
messages waited for a consumer. All instants and lengths in nanoseconds.
"""

from recounting import outages

SECOND = 1_000_000_000
RESTORING = ("heal", "start", "resume")
FOREVER = float("inf")


def received(history):
    """The place in the history at which each message came first, wherever from."""
    places = {}
    for delivery in history.deliveries:
        places.setdefault(delivery.message, delivery.order)
    return places


class Lag:
    """When the harness itself was late by more than a second, by its looks at itself."""

    def __init__(self, history):
        self.stalls, worst, before = [], 0, float("-inf")
        for event in history.watched:
            lag = max(event["watch"].get(name, 0) for name in ("loop_lag_ns", "relay_lag_ns"))
            if lag > worst and lag > SECOND:
                self.stalls.append((before - lag, event["at"], lag))
            worst, before = max(worst, lag), event["at"]

    def may_explain(self, begin, end):
        """Whether a stall lies in a span, or one may that was no longer than an earlier one."""
        return any(from_ <= end and (to >= begin or lag >= end - begin)
                   for from_, to, lag in self.stalls)


def count(ledger, queue, needs_confirm=False):
    """The figures of a queue that speak of time, for all of its publishers and for each node's.

    With `needs_confirm`, an outage lasts until the next confirm.
    """
    history, lag = ledger.history, Lag(ledger.history)
    came = received(history)
    figures = {"most-waiting": _most_waiting(history, queue, came)}
    load = history.phases.get("load", (0, FOREVER))
    end = min((phase for phase in history.phases.values() if phase[1] > load[1]),
              default=(history.events[-1]["at"], FOREVER), key=lambda phase: phase[1])
    offered = [m for m in history.messages.values()
               if m.queue == queue and load[1] < m.order < end[1]]
    nodes = {client["node"] for client in history.clients.values()
             if client["queue"] == queue and client["role"] == "publisher"}
    for node in [None, *nodes]:
        suffix = f"-{node}" if node else ""
        side = [m for m in offered if node in (None, history.clients[m.client]["node"])]
        if not needs_confirm:
            spans = _spans(side, end, lambda message: True)
            kept = _spans(side, end, lambda message: message.id in came)
            missing = [m.ended for m in side
                       if m.end == "confirmed" and m.id not in came and m.end_order < end[1]]
        else:
            spans, kept, missing = outages.find(history, side, end, came)
        figures["longest-unavailability" + suffix] = _longest(spans, lag)
        figures["longest-without-kept" + suffix] = _longest_without_kept(
            ledger, side, kept, missing, lag)
        for event, order in history.faults:
            if event["stage"] == "began" and event["name"] in RESTORING:
                name = f"recovery-{event['name']}-{event['fault']}{suffix}"
                figures[name] = _recovery(event["at"], order, side, end, spans, lag)
    return figures


def _spans(side, end, is_kept):
    """The spans in which publishes were offered and none succeeded, as (begin, end, the place in
    the history of what ended it).
    """
    marks = [(m.order, m.invoked, None) for m in side]
    marks += [(m.end_order, m.ended, m) for m in side if m.end_order < end[1]]
    spans, since, waiting, idle = [], None, 0, None
    for order, at, ended in sorted(marks, key=lambda mark: mark[0]):
        if ended is None:
            if waiting == 0 and since is not None and at - idle > SECOND:
                spans.append((since, idle, order))
                since = None
            since, waiting = at if since is None else since, waiting + 1
            continue
        waiting, idle = waiting - 1, at
        if ended.end == "confirmed" and is_kept(ended):
            spans.append((since, at, order))
            since = at if waiting else None
    if since is not None:
        is_idle = waiting == 0 and end[0] - idle > SECOND
        spans.append((since, idle if is_idle else end[0], end[1]))
    return spans


def _longest(spans, lag):
    if not spans:
        return "absent"
    begin, end, _ = max(spans, key=lambda span: span[1] - span[0])
    return "absent" if lag.may_explain(begin, end) else end - begin


def _longest_without_kept(ledger, side, spans, missing, lag):
    """The same if the confirm of a message counts for nothing that nobody received."""
    if missing and not all(_is_surely_empty(ledger, queue, max(missing))
                           for queue in ledger.ways[side[0].queue]):
        return "absent"
    return _longest(spans, lag)


def _is_surely_empty(ledger, queue, since):
    """Whether nothing is left in a queue, and nobody can have taken a message from it unseen."""
    history = ledger.history
    latest = max((d.order for d in history.deliveries if d.queue == queue), default=-1)
    return any(
        event["kind"] == "drained" and event["queue"] == queue and event["at"] >= since
        and order > latest for event, order in history.broker) and not any(
        o.queue == queue and o.action != "consume" and o.outcome == "info"
        for o in history.operations) and not any(
        d.queue == queue and d.message == "foreign" for d in history.deliveries)


def _recovery(began, order, side, end, spans, lag):
    """How long after a repair the first publish succeeded that was invoked later."""
    later = [m for m in side if m.order > order]
    successes = [m for m in later if m.end == "confirmed"]
    if not successes:
        return "unfinished" if later else "absent"
    first = min(successes, key=lambda message: message.end_order)
    pauses = [min(to, first.ended) - since for since, to, place in spans
              if place > order and since <= first.ended]
    if lag.may_explain(began, first.ended):
        return "absent"
    return first.ended - began if max(pauses, default=0) >= SECOND else "uninterrupted"


def _most_waiting(history, queue, came):
    """The most messages at one time that were confirmed and that nobody had received."""
    changes = []
    for message in history.messages.values():
        read = came.get(message.id, FOREVER)
        if message.queue == queue and message.end == "confirmed" and read > message.end_order:
            changes += [(message.end_order, 1), (read, -1)]
    most = waiting = 0
    for _, change in sorted(changes):
        waiting += change
        most = max(most, waiting)
    return most
