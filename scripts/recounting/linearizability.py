"""Searches a polled queue for operations that no linearization can explain.

The conditions are sufficient, not necessary: a counterexample proves a violation, and finding none
proves nothing. Messages that may have been requeued are left out.
"""

from bisect import bisect_right, insort
from typing import Any

from recounting.sending import disturbed_since

FOREVER = float("inf")
FIFO, BAG = "linearizable-fifo", "linearizable-bag"

# The messages published to a queue, and their deliveries from it, by message ID.
Messages = dict[str, Any]
Received = dict[str, list[Any]]


def counterexamples(history: Any, queue: int) -> dict[str, str]:
    """One counterexample in words for each guarantee that is definitely violated."""
    messages = {id: m for id, m in history.messages.items() if m.queue == queue}
    received: Received = {}
    for delivery in history.deliveries:
        if delivery.queue == queue:
            received.setdefault(delivery.message, []).append(delivery)
    backlog = Backlog(history, queue, messages, received)
    empty = [
        (o.invoked, o.ended, f"a get invoked at {o.invoked / 1e9:.3f} s found the queue empty")
        for o in history.operations if o.queue == queue and o.answer == "empty"]
    of_bag = (_impossible_delivery(history, queue, messages, received)
              or backlog.first_ignored(empty))
    if of_bag:
        return {FIFO: of_bag, BAG: of_bag}
    of_fifo = backlog.first_ignored([
        (messages[id].invoked, deliveries[0].at, f"message {id} was delivered")
        for id, deliveries in received.items()
        if len(deliveries) == 1 and deliveries[0].fate == "ack"])
    return {FIFO: of_fifo} if of_fifo else {}


def _impossible_delivery(
        history: Any, queue: int, messages: Messages, received: Received) -> str | None:
    """A message that was never enqueued, or that two surviving sessions both acknowledged."""
    disturbed = disturbed_since(history) if history.queues[queue]["kind"] == "quorum" else FOREVER
    for id, deliveries in received.items():
        message = messages.get(id)
        if (message is None or message.end in ("refused", "returned")
                or deliveries[0].at < message.invoked):
            return f"message {id} was delivered without having been enqueued"
        final = [d for d in deliveries
                 if d.fate == "ack" and history.sessions[d.session].lost is None]
        if history.is_whole and len(final) > 1 and _is_repeat(history, final, disturbed):
            return f"message {id} was delivered {len(final)} times without being requeued"
    return None


def _is_repeat(history: Any, acked: list[Any], disturbed: float) -> bool:
    """Whether no requeue from `disturbed` on explains the second of these deliveries: it came
    earlier, or its get began after the first one, whose ack a later get had proven by then.
    """
    first, second = acked[:2]
    if second.at < disturbed:
        return True
    return second.get.invoked > first.at and any(
        later.queue == first.queue and first.until < later.get.invoked and later.at < disturbed
        for later in history.sessions[first.session].deliveries if later.get)


class Backlog:
    """When each confirmed message was definitely in the queue."""

    def __init__(self, history: Any, queue: int, messages: Messages, received: Received) -> None:
        # From its confirm until the invocation of the get that returned it.
        self.spans = sorted(
            (m.ended, received[id][0].get.invoked if id in received else FOREVER)
            for id, m in messages.items()
            if m.end == "confirmed" and len(received.get(id, ())) <= 1)
        indeterminate = [o for o in history.operations if o.queue == queue and o.outcome == "info"]
        self.gets = sorted(o.invoked for o in indeterminate)
        self.drain = min((o.invoked for o in indeterminate if o.action == "drain"), default=FOREVER)

    def first_ignored(self, claims: list[tuple[int, int, str]]) -> str | None:
        """The first false one of some claims (confirmed, gone, words), each of which says that all
        messages confirmed before one instant were gone at another. An indeterminate get may have
        taken one message, an indeterminate drain all of them.
        """
        ends: list[float] = []
        added = 0
        for confirmed, gone, words in sorted(claims):
            while added < len(self.spans) and self.spans[added][0] < confirmed:
                insort(ends, self.spans[added][1])
                added += 1
            present = len(ends) - bisect_right(ends, gone) - bisect_right(self.gets, gone)
            if present > 0 and gone < self.drain:
                return f"{words}, ignoring at least {present} earlier confirmed message(s)"
        return None
