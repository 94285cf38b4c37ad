"""Performs one plan of the generated test, and judges it by the clients' log."""

import pprint
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from enum import StrEnum

from migration_application import DEAD_LETTER_EXCHANGE
from migration_clients import DEAD_LETTERS, EXCHANGE, Flow
from migration_plans import SHORT_TTL, Accident
from migration_probes import OTHER_KEY, probe

ALARM_SECONDS = 8
# What the script must name when it stops for a stale export.
CHANGED = {Accident.RAISED_LIMIT: "capped", Accident.LATE_QUEUE: "refunds"}


class Outcome(StrEnum):
    FINISHED = "finished"
    RESUMED = "stopped and resumed"
    UNDONE = "stopped and undone"
    STUCK = "stuck"


class Trial:
    def __init__(self, operator, plan):
        self.operator = operator
        self.plan = plan
        self.outcome = Outcome.STUCK
        self.stop = None
        self.problems = []
        self.accidents = []
        self.confirmed = self.lost = self.unannounced = self.expired = self.duplicates = 0

    def perform(self):
        (self.operator.directory / "plan.txt").write_text(pprint.pformat(self.plan) + "\n")
        self.app = self.operator.begin(self.plan.route, self.plan.nodes)
        self.background = self.operator.enter_context(ThreadPoolExecutor())
        self.create_topology()
        consumed = [queue.name for queue in self.plan.queues if queue.consumer]
        before = probe(self.app, consumed)
        self.operator.export()
        self.start_clients()
        self.operator.at(self.plan.slow_call, lambda: time.sleep(self.plan.slow_seconds))
        self.operator.at(f"step {self.plan.accident_step}", self.cause_accident)
        self.operator.at("approve", self.await_accident)
        time.sleep(1)
        self.outcome = self.migrate()
        assert not self.app.is_paused(), "the script left clients paused"
        # The clients go on, to meet any binding or policy that is now wrong.
        time.sleep(3)
        self.count()
        self.check(self.expect_types)
        after = probe(self.app, consumed, expected=before)
        if after != before:
            self.problems.append(f"probes arrived as {dict(after)}, and before as {dict(before)}")
        assert not self.problems, "; ".join(self.problems)

    def check(self, expectation, *arguments):
        """A problem other than loss does not keep the case from counting its messages."""
        try:
            expectation(*arguments)
        except AssertionError as error:
            self.problems.append(str(error))

    def create_topology(self):
        self.app.add_dead_letter_queue(self.plan.dead_letter_exchange)
        if self.plan.accident == Accident.RAISED_LIMIT:
            self.app.add_queue("archive")
            self.app.set_policy("capped", "^archive$", {"max-length": 20})
        for queue in self.plan.queues:
            if queue.policy:
                self.app.set_policy(queue.name, f"^{queue.name}$", queue.policy)
            self.app.add_queue(queue.name, queue.arguments, durable=queue.durable)
            self.app.bind(queue.name, EXCHANGE, queue.name + OTHER_KEY)
            self.app.bind(DEAD_LETTERS, DEAD_LETTER_EXCHANGE, queue.name)
            if queue.is_bystander:
                self.app.start_service(queue.name, arguments=queue.arguments, binds=True)
            if queue.backlog:
                self.app.send(queue.flows[0], queue.backlog)

    def start_clients(self):
        self.app.start_consumer(DEAD_LETTERS)
        for queue in self.plan.queues:
            options = {}
            if queue.consumer:
                consumer = self.app.start_consumer(queue.name, **queue.consumer)
                if queue.setting("overflow") == "drop-head":
                    options["is_ready"] = lambda each=consumer: not each.is_connecting()
            if not queue.backlog:
                for flow in queue.flows:
                    self.app.start_publisher(flow, **options)
        self.app.await_clients()

    def cause_accident(self):
        """Runs in the hook call that announces a step."""
        match self.plan.accident:
            case Accident.RAISED_LIMIT:
                self.app.set_policy("capped", "^archive$", {"max-length": 1000})
                self.app.send(Flow("archive"), 60)
            case Accident.LATE_QUEUE:
                self.app.add_queue("refunds")
                self.app.send(Flow("refunds"), 30)
            case Accident.SECOND_OPERATOR:
                self.check(self.operator.migrate(elsewhere=True).expect_stop, "another migrate.sh")
            case Accident.ALARM | Accident.KILLED_NODE | Accident.KILLED_SCRIPT:
                self.accidents.append(self.background.submit(self.interrupt_step))

    def interrupt_step(self):
        time.sleep(self.plan.accident_delay)
        clusters = self.operator.clusters()
        cluster = clusters[self.plan.victim % len(clusters)]
        self.app.ledger.note(f"accident {self.plan.accident} ({cluster.version})")
        if self.plan.accident == Accident.KILLED_SCRIPT:
            self.operator.signal(signal.SIGKILL)
        elif self.plan.accident == Accident.KILLED_NODE:
            cluster.kill_and_restart(self.plan.victim)
        else:
            cluster.set_disk_alarm(True)
            time.sleep(ALARM_SECONDS)
            cluster.set_disk_alarm(False)

    def await_accident(self):
        for accident in self.accidents:
            accident.result()

    def forward(self):
        return self.operator.run() if self.plan.upgrades else self.operator.migrate()

    def undo(self):
        self.operator.run("--back").expect_success()
        return Outcome.UNDONE

    def migrate(self):
        if self.plan.accident == Accident.BACK:
            run = self.operator.run("--until", self.plan.accident_step)
            self.stop = run if run.status else None
            time.sleep(2)
            return self.undo()
        run = self.forward()
        self.await_accident()
        if run.status == 0:
            self.check(run.expect_success)
            return Outcome.FINISHED
        self.stop = run
        return self.recover()

    def recover(self):
        has_happened = ("step", self.plan.accident_step) in self.operator.calls
        self.operator.triggers.clear()
        if self.stop.status not in (1, -signal.SIGKILL):
            self.problems.append(f"the script crashed with {self.stop}")
        if has_happened and self.plan.accident in CHANGED:
            self.check(self.stop.expect_stop, CHANGED[self.plan.accident])
            self.undo()
            self.operator.export()
        elif self.plan.undoes_after_stop and not self.plan.upgrades:
            return self.undo()
        run = self.forward()
        if run.status != 0:
            self.stop = run
            return self.undo()
        self.check(run.expect_success)
        return Outcome.RESUMED

    def announcements(self, message):
        """The lines of output that would each excuse the expiry of this message."""
        for queue in self.plan.queues:
            if queue.name == message.flow.queue and queue.setting("message-ttl") == SHORT_TTL:
                yield f"may expire: {queue.name} in {self.app.vhost}"
        if message.flow.properties.get("expiration") == str(SHORT_TTL):
            yield "may expire: messages with their own expiration"

    def count(self):
        missing = self.app.drain()
        output = "".join(run.output for run in self.operator.runs)
        lost = [m for m in missing if not any(line in output for line in self.announcements(m))]
        self.confirmed = len(self.app.ledger.confirmed)
        self.lost = len(lost)
        self.unannounced = sum(any(self.announcements(message)) for message in lost)
        self.expired = len(missing) - len(lost)
        self.duplicates = self.app.ledger.duplicates()
        if lost:
            self.problems.insert(0, self.app.ledger.describe_loss(lost))

    def expect_types(self):
        converted = "classic" if self.outcome == Outcome.UNDONE else "quorum"
        names = {message.flow.queue for message in self.app.ledger.confirmed} | {DEAD_LETTERS}
        if self.plan.accident == Accident.RAISED_LIMIT:
            names.add("archive")
        expected = dict.fromkeys(sorted(names), converted)
        for queue in self.plan.queues:
            assert queue.name in names, f"no message for {queue.name} was confirmed"
            stays_classic = queue.setting("max-priority") or not queue.durable
            kept = "classic" if stays_classic else queue.setting("queue-type")
            expected[queue.name] = kept or converted
        self.operator.expect_types(expected)
