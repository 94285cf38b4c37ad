"""A history, read from its export as JSONL into plain lists of what happened."""

import json
from itertools import takewhile

NEVER = float("-inf")
FINAL = ("ack", "discard")


class Message:
    """A publish and how it ended: confirmed, refused, returned or doubtful."""

    def __init__(self, event, order):
        self.id, self.queue, self.client = event["message"], event["queue"], event["client"]
        self.invoked, self.order = event["at"], order
        self.session = self.sequence = self.ended = None
        self.end_order = float("inf")
        self.end, self.answer, self.answered = "doubtful", None, None
        self.may_be_returned = False


class Delivery:
    """One receipt of a message, and what became of it."""

    def __init__(self, event, order, queue, get):
        self.at, self.order, self.queue, self.get = event["at"], order, queue, get
        self.message, self.tag = event["message"], event["tag"]
        self.session, self.flagged = event["session"], event["redelivered"]
        self.damaged = bool(event.get("defects"))
        # When it was settled or its session was lost, where in the history, and which of these.
        self.until, self.until_order, self.fate = float("inf"), float("inf"), "held"

    def end(self, event, order, fate):
        """It is in nobody's hands any more."""
        self.until, self.until_order, self.fate = event["at"], order, fate


class Session:
    """A channel of a client, with what it received and when it settled that."""

    def __init__(self, event):
        self.id, self.client, self.node = event["session"], event["client"], event["node"]
        self.opened, self.lost = event["at"], None
        self.deliveries, self.consumers, self.answers = [], [], []
        self.settled = []
        # Where it settled what it had not seen last: its tags have a gap.
        self.blind = -1
        # What it has not settled, by tag; which of its publishes were not answered, by number.
        self.open, self.waiting = {}, {}
        # Whether a message came back that the client no longer knew; its ack is the next answer.
        self.has_unknown_return = False


class Operation:
    """A get, take, drain, consume or cancel."""

    def __init__(self, event, order):
        self.action, self.queue, self.client = event["action"], event["queue"], event["client"]
        self.invoked, self.order, self.prefetch = event["at"], order, event.get("prefetch", 0)
        self.session = self.written = self.ended = None
        self.outcome = "info"
        self.answer = None
        self.is_cancelled = False


class History:
    """All of a history; other events than those above are kept as they are."""

    def __init__(self, lines):
        events = json.loads("[" + ",".join(lines) + "]")
        self.header, last = events[0], events[-1]
        if "end" not in last and self.header.get("ended"):
            raise ValueError("the history is cut off")
        self.events = events[1:-1] if "end" in last else events[1:]
        self.queues = {queue["id"]: queue for queue in self.header["queues"]}
        self.clients = {client["id"]: client for client in self.header["clients"]}
        self.messages, self.operations, self.sessions, self._by_id = {}, [], {}, {}
        self.deliveries, self.answered, self.returned = [], [], []
        self.faults, self.broker, self.watched, self.phases = [], [], [], {}
        read = {
            "invoked": self._invoked, "written": self._written, "completed": self._completed,
            "delivered": self._delivered, "settled": self._settled,
            "session-opened": self._opened, "session-lost": self._lost,
            "answered": self._answered,
            "returned": self._returned,
            "fault": lambda event, order: self.faults.extend(
                [] if event["stage"] == "skipped" else [(event, order)]),
            "broker": lambda event, order: self.broker.append((event, order)),
            "watched": lambda event, _: self.watched.append(event),
            "phase": lambda event, order: self.phases.setdefault(
                event["phase"], (event["at"], order)),
        }
        for order, event in enumerate(self.events):
            read[event["event"]](event, order)
        self.is_whole = "done" in self.phases
        self.done = self.phases.get("done", (float("inf"), 0))[0]

    def _invoked(self, event, order):
        if event["action"] == "publish":
            operation = self.messages[event["message"]] = Message(event, order)
        else:
            operation = Operation(event, order)
            if operation.action != "cancel":
                self.operations.append(operation)
        self._by_id[event["op"]] = operation

    def _written(self, event, order):
        operation = self._by_id[event["op"]]
        operation.session, operation.written = event["session"], order
        if isinstance(operation, Message):
            operation.sequence = event["sequence"]
            if operation.sequence:
                self.sessions[event["session"]].waiting[event["sequence"]] = operation
        elif operation.action == "consume":
            self.sessions[event["session"]].consumers.append(operation)
        elif operation.action == "cancel":
            for consumer in self.sessions[event["session"]].consumers[-1:]:
                consumer.is_cancelled = True

    def _completed(self, event, order):
        operation = self._by_id[event["op"]]
        operation.ended = event["at"]
        if isinstance(operation, Message):
            operation.end_order = order
            if event["outcome"] == "ok":
                operation.end = "confirmed"
            elif event["outcome"] == "fail":
                operation.end = "returned" if event["failure"] == "returned" else "refused"
            return
        operation.outcome, operation.answer = event["outcome"], event.get("answer")
        if operation.answer == "message":
            self._received(event, order, operation.queue, operation)
        if operation.outcome == "ok" and operation.session is not None:
            self.sessions[operation.session].answers.append((order, operation))

    def _delivered(self, event, order):
        self._received(event, order, event["queue"], None)

    def _received(self, event, order, queue, get):
        delivery = Delivery(event, order, queue, get)
        self.deliveries.append(delivery)
        session = self.sessions[delivery.session]
        session.deliveries.append(delivery)
        if session.lost is not None:
            delivery.end(event, order, "lost")
        elif get and get.action == "take":
            delivery.end(event, order, "ack")
        else:
            session.open.setdefault(delivery.tag, []).append(delivery)

    def _settled(self, event, order):
        session, tag = self.sessions[event["session"]], event["tag"]
        tags = [tag]
        if event["multiple"]:
            tags = [other for other in session.open if other <= tag or tag == 0]
            received = [delivery.tag for delivery in session.deliveries]
            if event["kind"] in FINAL and len(received) < max(received, default=0):
                session.blind = order
        for tag in tags:
            for delivery in session.open.pop(tag, ()):
                delivery.end(event, order, event["kind"])
                session.settled.append(event["at"])

    def _returned(self, event: dict, _: int) -> None:
        self.returned.append(event)
        if event["message"] == "foreign":
            self.sessions[event["session"]].has_unknown_return = True

    def _answered(self, event, _):
        self.answered.append(event)
        session = self.sessions[event["session"]]
        waiting, number = session.waiting, event["sequence"]
        numbers = [number] if number in waiting else []
        if event["multiple"]:
            numbers = list(takewhile(lambda other: other <= number or number == 0, waiting))
        for number in numbers:
            message = waiting.pop(number)
            message.answer, message.answered = event["positive"], event["at"]
            message.may_be_returned = session.has_unknown_return
        session.has_unknown_return = False

    def _opened(self, event, _):
        self.sessions[event["session"]] = Session(event)

    def _lost(self, event, order):
        session = self.sessions[event["session"]]
        # What the harness closes once the run is done does not count as lost.
        if "done" in self.phases:
            return
        session.lost = event["at"]
        for deliveries in session.open.values():
            for delivery in deliveries:
                delivery.end(event, order, "lost")
        session.open = {}

    def confirm_late(self) -> list[Message]:
        """Confirms the indeterminate publishes that the broker acked and did not return."""
        returned = {event["message"] for event in self.returned}
        late = [message for message in self.messages.values()
                if message.end == "doubtful" and message.answer
                and message.id not in returned and not message.may_be_returned]
        for message in late:
            message.end, message.ended = "confirmed", message.answered
        return late

    def way(self, queue):
        """The queues through which a message may pass that is published to this one."""
        way = []
        while queue is not None and queue not in way:
            way.append(queue)
            queue = self.queues[queue].get("dead_letters")
        return way
