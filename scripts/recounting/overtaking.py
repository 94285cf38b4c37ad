"""Which deliveries overtook messages that were ahead of theirs, and surely ready all the time in
which they can have been sent; see requeue-position in docs/reference/guarantees.md.
"""

from bisect import bisect_left
from itertools import accumulate

from recounting.sending import disturbed_since

FOREVER = float("inf")


class Return:
    """A delivery that was given back, and surely was in the queue again when a get was answered."""

    def __init__(self, message, at, brought, sent_again):
        self.message, self.at, self.brought, self.sent_again = message, at, brought, sent_again


def count(ledger, queue):
    """The figures of a queue that speak of overtaking."""
    history, disturbed = ledger.history, disturbed_since(ledger.history)
    own = {m.id: [d for d in ledger.received[m.id] if d.queue == queue]
           for m in history.messages.values() if m.queue == queue}
    ready = sorted(
        (history.messages[id].ended, min(d.sent for d in came), id) for id, came in own.items()
        if came and history.messages[id].end == "confirmed")
    entries, latest = [entry for entry, _, _ in ready], list(
        accumulate((sent for _, sent, _ in ready), max))
    returns = [r for r in _returns(history, queue, own) if r.at < disturbed]
    hidden, policy = _hidden(history, queue, disturbed), _policy(history, queue)
    overtaking, overtaken, most, passes = 0, set(), 0, 0
    for came in own.values():
        for delivery in came:
            if delivery.at >= disturbed:
                continue
            place = _place(delivery, came, policy, history, hidden)
            if place is None:
                continue
            earlier = bisect_left(entries, place)
            ahead = set()
            if earlier and latest[earlier - 1] > delivery.at:
                ahead = {span for span in ready[:earlier] if span[1] > max(delivery.at, span[0])}
            passed, back = _back_ahead(delivery, returns, policy, place, history)
            number = len(ahead) + len(passed) + len(back)
            if policy == "original":
                # Of those that were given back it is only said that there was one.
                number, back = len(ahead) + len(passed) or bool(back), set()
            if number > _sum(hidden, delivery.at):
                overtaking, most, passes = overtaking + 1, max(most, number), passes + bool(passed)
                overtaken |= ahead | back
    return {"overtaking-deliveries": overtaking, "overtaken": len(overtaken) + passes,
            "most-overtaken": int(most)}


def _policy(history, queue):
    """Where a queue puts what is given back to it."""
    if history.queues[queue]["kind"] != "quorum":
        return "original"
    system, version = (history.header["system"].split() + ["", ""])[:2]
    return "front" if system == "rabbitmq" and int(version.split(".")[0]) >= 4 else "back"


def _place(delivery, came, policy, history, hidden):
    """Before what was in the queue at which instant a message cannot have been; None if unknown."""
    published = history.messages[delivery.message].invoked
    if policy == "original" or not delivery.flagged:
        return published
    others = [d for d in came if d is not delivery]
    if policy == "front" or _sum(hidden, delivery.at) or any(d.fate == "lost" for d in others):
        return None
    return max((d.until for d in others if d.at < delivery.sent and d.until < FOREVER),
               default=None)


def _returns(history, queue, own):
    """What was given back to a queue before the same channel asked it for a message."""
    for session in history.sessions.values():
        asked = [operation for _, operation in session.answers
                 if operation.action in ("get", "take") and operation.queue == queue]
        for delivery in session.deliveries if asked else ():
            if delivery.fate not in ("requeue", "reject") or delivery not in own.get(
                    delivery.message, ()):
                continue
            answer = next((o for o in asked if o.invoked > delivery.until), None)
            again = min((d.sent for d in own[delivery.message]
                         if d is not delivery and d.at >= delivery.until), default=FOREVER)
            if answer and answer.ended < again < FOREVER:
                message = history.messages[delivery.message]
                yield Return(message, answer.ended, answer, again)


def _back_ahead(delivery, returns, policy, place, history):
    """What was given back and then overtaken: by what its own channel got next, and by others."""
    published, passed, back = history.messages[delivery.message].invoked, set(), set()
    for given in returns:
        entered = given.message.ended if given.message.end == "confirmed" else FOREVER
        if given.sent_again <= delivery.at or policy == "original" and entered >= published:
            continue
        if given.brought is delivery.get and policy != "back":
            passed.add(given)
        elif given.at < (place if policy == "back" else delivery.sent):
            back.add(given)
    return passed, back


def _hidden(history, queue, disturbed):
    """From when on how many messages may have been in the hands of somebody unseen."""
    steps = []
    for operation in history.operations:
        if operation.queue != queue or operation.outcome == "fail":
            continue
        if operation.action == "consume":
            session = history.sessions.get(operation.session)
            lived = history.is_whole and session is not None and session.lost is None
            saw_all = lived and not operation.is_cancelled
            since = max(operation.invoked, disturbed) if saw_all else operation.invoked
            steps.append((since, operation.prefetch or FOREVER))
        elif operation.outcome == "info":
            steps.append((operation.invoked, FOREVER if operation.action == "drain" else 1))
    return steps


def _sum(hidden, instant):
    return sum(most for since, most in hidden if since <= instant)
