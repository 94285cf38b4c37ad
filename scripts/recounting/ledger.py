"""The fate of each message, and what is counted of those that were not received for good."""

from recounting.history import FINAL, NEVER
from recounting.sending import lived_after

GIVEN_BACK = ("requeue", "reject", "lost")


class Ledger:
    """Who received which message, and from which of the queues through which it may pass."""

    def __init__(self, history, proofs):
        self.history, self.proofs = history, proofs
        self.ways = {queue: history.way(queue) for queue in history.queues}
        self.taken = {queue: _taken_in_doubt(history, queue) for queue in history.queues}
        self.received = {id: [] for id in history.messages}
        self.phantoms, self.unrecognised = [], []
        for delivery in history.deliveries:
            message = history.messages.get(delivery.message)
            if delivery.message == "foreign" and delivery.damaged:
                self.unrecognised.append(delivery)
            elif (message is None or delivery.at < message.invoked
                  or delivery.queue not in self.ways[message.queue]):
                self.phantoms.append(delivery)
            else:
                self.received[delivery.message].append(delivery)
        for message in history.messages.values():
            if message.end == "confirmed":
                self._refute_proofs(message)

    def _refute_proofs(self, message):
        """Whoever comes after a proof, and was in the queue all the time, contradicts it."""
        for delivery in self.received[message.id]:
            for proof in self.proofs[delivery.queue]:
                if (message.ended < proof.at < delivery.at and delivery.queue == message.queue
                        and not any(d.fate in FINAL and d.until_order < delivery.order
                                    for d in self.received[message.id])
                        and self._was_there(delivery, proof)):
                    proof.is_refuted = True

    def _was_there(self, delivery, proof):
        session = self.history.sessions[delivery.session]
        return delivery.sent > proof.at or (
            len(self.ways[delivery.queue]) == 1 and not self.taken[delivery.queue]
            and lived_after(self.history, session, delivery.at))

    def gone_at(self, message, after):
        """When a message was proved to be in none of its queues any more, after an instant."""
        proved = None
        for queue in self.ways[message.queue]:
            here = [d for d in self.received[message.id] if d.queue == queue]
            done = sorted(d.until for d in here if d.fate in FINAL)
            known = max([d.at for d in here] + done[:1], default=NEVER)
            proved = next(
                (p.at for p in self.proofs[queue] if not p.is_refuted and p.at > known
                 and (p.at > after if proved is None else p.at >= proved)), None)
            if proved is None:
                return None
        return proved

    def count(self, queue):
        """The figures of a queue that speak of messages published to it."""
        messages = [m for m in self.history.messages.values() if m.queue == queue]
        ends = [m.end for m in messages]
        figures = {"attempts": len(messages)}
        for end in ("confirmed", "doubtful", "refused", "returned"):
            figures[end] = ends.count(end)
        figures |= self._fates(queue, messages)
        figures["failed-yet-delivered"] = sum(
            1 for m in messages if m.end in ("refused", "returned") and self.received[m.id])
        figures["dropped-unacknowledged"] = figures["unreturned"] = 0
        for message in messages:
            deliveries = self.received[message.id]
            if message.end == "confirmed" and deliveries and self._was_given_back(message):
                if self.gone_at(message, message.ended) is None:
                    figures["unreturned"] += 1
                elif not self.may_be_taken(queue):
                    figures["dropped-unacknowledged"] += 1
        return figures

    def unfinished(self, queue: int) -> int:
        """How many confirmed messages no consumer acked, holds, or discarded for good."""
        last = self.ways[queue][-1]
        return sum(
            not any(d.fate in ("ack", "held") or d.fate == "discard" and d.queue == last
                    for d in self.received[message.id])
            for message in self.history.messages.values()
            if message.queue == queue and message.end == "confirmed")

    def _was_given_back(self, message):
        """Whether everybody gave a message back who got it; to discard it from a queue ahead of the
        last one from which it came only sent it further.
        """
        deliveries = self.received[message.id]
        last = max((d.queue for d in deliveries), key=self.ways[message.queue].index)
        return all(d.fate in GIVEN_BACK or d.fate == "discard" and d.queue != last
                   for d in deliveries)

    def may_be_taken(self, queue):
        """Whether somebody may have taken a message unseen from any queue on its way."""
        return any(self.taken[q] for q in self.ways[queue]) or any(
            d.queue in self.ways[queue] for d in self.unrecognised)

    def _fates(self, queue, messages):
        figures = dict.fromkeys(
            ["delivered", "dead-lettered", "recovered", "vanished", "lost", "undrained",
             "undrained-confirmed"], 0)
        missing = []
        for message in messages:
            if message.end not in ("confirmed", "doubtful"):
                continue
            from_here = any(d.queue == queue for d in self.received[message.id])
            if not self.received[message.id]:
                missing.append(message)
            elif message.end == "doubtful":
                figures["recovered"] += 1
            else:
                figures["delivered" if from_here else "dead-lettered"] += 1
        confirmed = [m for m in missing if m.end == "confirmed"]
        figures["lost"] = self._lost(queue, confirmed)
        figures["undrained-confirmed"] = len(confirmed) - figures["lost"]
        figures["vanished"] = sum(
            m.end == "doubtful" and m.ended is not None
            and self.gone_at(m, m.ended) is not None for m in missing)
        figures["undrained"] = len(missing) - figures["lost"] - figures["vanished"]
        return figures

    def _lost(self, queue, missing):
        """Of what is missing at a proof, all but what may have been taken before it."""
        gone = [self.gone_at(message, message.ended) for message in missing]
        here, *further = self.ways[queue]
        elsewhere = sum(number for q in further for _, number in self.taken[q])
        # What came too damaged to be recognised may have been any of them.
        elsewhere += sum(d.queue in self.ways[queue] for d in self.unrecognised)
        most = 0
        for proof in {at for at in gone if at is not None}:
            taken = sum(number for at, number in self.taken[here] if at < proof) + elsewhere
            most = max(most, sum(1 for at in gone if at is not None and at <= proof) - taken)
        return most


def _taken_in_doubt(history, queue):
    """The operations of which nobody can tell what they took: when each was invoked, and how many
    messages it may have taken. A get counts whose session then settled several, some unseen.
    """
    taken = []
    for operation in history.operations:
        if operation.queue != queue or operation.outcome != "info":
            continue
        if operation.action in ("take", "drain"):
            most = 1 if operation.action == "take" else float("inf")
            taken.append((operation.invoked, most))
        elif operation.action == "get" and operation.session is not None:
            if history.sessions[operation.session].blind > operation.written:
                taken.append((operation.invoked, 1))
    return taken
