"""Deliveries of one queue: repeats and their flags, what came after an ack, holds, and order."""

from recounting.history import FINAL, History
from recounting.sending import lived_after

# Not a figure of results.json: it bounds what the queue specification can add to out-of-order.
OVERTAKEN_FLAGGED = "overtaken-flagged"


def count(ledger, queue):
    """The figures of a queue that speak of what came from it."""
    history = ledger.history
    came = {}
    for id, deliveries in ledger.received.items():
        here = [d for d in deliveries if d.queue == queue]
        if here:
            came[id] = here
    everything = [d for d in history.deliveries if d.queue == queue]
    moved = {id for id in came if history.messages[id].queue != queue}
    target = history.queues[queue].get("dead_letters")
    figures = {
        "deliveries": len(everything),
        "first-deliveries": len(came),
        "duplicated": sum(1 for here in came.values() if len(here) > 1),
        "phantom": sum(1 for d in ledger.phantoms if d.queue == queue),
        "corrupt": sum(1 for d in everything if d.damaged),
        "dead-letters-in": len(moved),
        "dead-letters-out": sum(
            1 for id, deliveries in ledger.received.items()
            if any(d.queue == target for d in deliveries)
            and queue in ledger.ways[history.messages[id].queue]),
        "flagged-first-deliveries": sum(here[0].flagged for here in came.values()),
        "refuted-proofs": sum(proof.is_refuted for proof in ledger.proofs[queue]),
        "taken-in-doubt": len(ledger.taken[queue]),
        "out-of-order": _out_of_order(history, came, moved),
        OVERTAKEN_FLAGGED: _overtaken_flagged(history, everything, came),
        "lost-dead-letter": sum(1 for id in came if _is_lost_dead_letter(ledger, id, queue)),
    }
    figures |= _repeats(came, moved)
    figures |= _after_ack(ledger, queue, came)
    return figures | _holds(history, came)


def _repeats(came, moved):
    figures = dict.fromkeys(
        ["repeats", "flagged-repeats", "unflagged-repeats", "undecided", "redelivered", "unflagged",
         "dead-lettered-again"], 0)
    for id, (first, *others) in came.items():
        was_unflagged, kinds = not first.flagged, []
        for delivery in others:
            if delivery.flagged:
                kinds.append("flagged-repeats")
            elif was_unflagged or delivery.sent_counted > first.at:
                kinds.append("unflagged-repeats")
            else:
                kinds.append("undecided")
            was_unflagged = was_unflagged or not delivery.flagged
        for kind in kinds:
            figures[kind] += 1
        figures["repeats"] += len(kinds)
        figures["redelivered"] += "flagged-repeats" in kinds
        lacks = "dead-lettered-again" if id in moved else "unflagged"
        figures[lacks] += "unflagged-repeats" in kinds
    return figures


def _after_ack(ledger, queue, came):
    """What came again after somebody was done with it, and whether a proof had settled that."""
    figures = {"resurrected": 0, "delivered-after-ack": 0}
    for id, here in came.items():
        done = min((d for d in here if d.fate in FINAL), default=None, key=lambda d: d.until_order)
        if done is None or len(here) == 1:
            continue
        settled = _settled_at(ledger, id, queue, done.until)
        kinds = set()
        for delivery in here:
            if delivery.order <= done.until_order:
                continue
            session = ledger.history.sessions[delivery.session]
            is_new = settled is not None and delivery.at > settled and (
                delivery.sent > settled or lived_after(ledger.history, session, delivery.at))
            kinds.add("resurrected" if is_new else "delivered-after-ack")
        for kind in kinds:
            figures[kind] += 1
    return figures


def _settled_at(ledger, id, queue, done):
    """The first good proof after an ack; of a dead letter, after one of each queue ahead."""
    way, after = ledger.ways[ledger.history.messages[id].queue], float("-inf")
    for ahead in way[:way.index(queue) + 1]:
        floor = done if ahead == queue else float("-inf")
        after = next((p.at for p in ledger.proofs[ahead] if p.settles and not p.is_refuted
                      and p.at >= after and p.at > floor), None)
        if after is None:
            return None
    return after


def _holds(history, came):
    figures = {"overlapping-holds": 0, "possible-overlaps": 0}
    for here in came.values():
        is_sure = False
        for place, later in enumerate(here):
            holders = {d.session for d in here[:place] if d.until > later.at}
            # What comes on a lost session is held by nobody.
            is_held = later.fate != "lost" or later.until_order > later.order
            if later.session in holders or not is_held:
                continue
            for holder in holders:
                if all(lived_after(history, history.sessions[session], later.at)
                       for session in (holder, later.session)):
                    is_sure = True
                else:
                    figures["possible-overlaps"] += 1
        figures["overlapping-holds"] += is_sure
    return figures


def _out_of_order(history, came, moved):
    """First, unflagged deliveries that one session got after a later message of the same author."""
    latest, late = {}, 0
    firsts = [here[0] for id, here in came.items() if id not in moved and not here[0].flagged]
    for delivery in sorted(firsts, key=lambda d: d.order):
        message = history.messages[delivery.message]
        if message.session is None:
            continue
        pair = (message.session, delivery.session)
        late += latest.get(pair, 0) > message.sequence
        latest[pair] = max(latest.get(pair, 0), message.sequence)
    return late


def _overtaken_flagged(history: History, deliveries: list, came: dict) -> int:
    """Messages that only arrived flagged, and after a later message of the same publisher."""
    latest: dict[tuple, int] = {}
    late = set()
    for delivery in deliveries:
        if delivery.message not in came:
            continue
        invoked = history.messages[delivery.message].invoked
        pair = (delivery.message.split(".")[0], delivery.session)
        latest[pair] = max(latest.get(pair, invoked), invoked)
        if latest[pair] > invoked and all(d.flagged for d in came[delivery.message]):
            late.add(delivery.message)
    return len(late)


def _is_lost_dead_letter(ledger, id, queue):
    """Whether a message was discarded towards another queue and never came from there."""
    message, deliveries = ledger.history.messages[id], ledger.received[id]
    way = ledger.ways[message.queue]
    further = way[way.index(queue) + 1:]
    fates = [d.fate for d in deliveries]
    return bool(
        further and message.end == "confirmed" and "ack" not in fates and "held" not in fates
        and any(d.queue == queue and d.fate == "discard" for d in deliveries)
        and not any(d.queue in further for d in deliveries)
        and not ledger.may_be_taken(message.queue)
        and ledger.gone_at(message, message.ended) is not None)
