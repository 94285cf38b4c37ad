"""Draws a generated case: a topology, its clients, a route and perhaps an accident.

Without a migration, no plan loses a confirmed message. Consumers are ten times as fast as a
publisher, backlogs fit their limits, and a queue with a short TTL has a consumer.
"""

import random
from dataclasses import dataclass, field
from enum import StrEnum

from migration_application import DEAD_LETTER_EXCHANGE
from migration_clients import EXCHANGE, Fate, Flow
from migration_clusters import USER
from migration_operator import BLUE_GREEN, IN_PLACE

# In milliseconds. No case lasts as long as the long one.
SHORT_TTL, LONG_TTL = 5000, 36_000_000
# Stays classic, and expires within the longest pause.
BYSTANDER = {"x-max-priority": 5, "x-expires": 7000}


class Accident(StrEnum):
    RAISED_LIMIT = "raised-limit"
    LATE_QUEUE = "late-queue"
    ALARM = "alarm"
    KILLED_NODE = "killed-node"
    KILLED_SCRIPT = "killed-script"
    SECOND_OPERATOR = "second-operator"
    BACK = "back"


# Accidents take turns, so that 60 seeds have each on both routes, and four on three nodes.
ACCIDENT_PERIOD = 19
ACCIDENTS = {
    1: Accident.KILLED_SCRIPT,
    2: Accident.BACK,
    4: Accident.RAISED_LIMIT,
    6: Accident.ALARM,
    8: Accident.LATE_QUEUE,
    11: Accident.ALARM,
    12: Accident.KILLED_NODE,
    14: Accident.SECOND_OPERATOR,
}
EARLY_STEPS = {
    IN_PLACE: ["check", "policies", "hold-1", "pause-1"],
    BLUE_GREEN: ["check", "import", "stop", "consume"],
}
BUSY_STEPS = {
    IN_PLACE: ["divert-1", "empty-1", "replace-1", "consume-1", "refill-1", "rebind-1"],
    BLUE_GREEN: ["consume", "carry", "publish", "finish"],
}


@dataclass
class Queue:
    name: str
    arguments: dict = field(default_factory=dict)
    policy: dict = field(default_factory=dict)
    flows: list = field(default_factory=list)
    # The options of its consumer. Without one, the queue has a backlog or is a retry queue.
    consumer: dict | None = None
    # A backlog is published once, before the script starts.
    backlog: int = 0
    durable: bool = True
    # Whether its consumer pauses with those of the batch.
    is_bystander: bool = False

    def setting(self, key):
        return self.arguments.get(f"x-{key}", self.policy.get(key))


@dataclass
class Plan:
    seed: int
    nodes: int
    route: str
    upgrades: bool
    queues: list
    # The operator takes `slow_seconds` over this hook call, while the consumers are paused.
    slow_call: str
    slow_seconds: int
    accident: Accident | None
    accident_step: str
    accident_delay: float
    victim: int
    undoes_after_stop: bool
    # A direct exchange routes only the dead letters whose key is the name of a queue.
    dead_letter_exchange: str = "fanout"

    def __str__(self):
        parts = [self.route, "1 node" if self.nodes == 1 else f"{self.nodes} nodes"]
        if self.upgrades:
            parts.append("upgrade")
        parts += [queue.name for queue in self.queues if queue.is_bystander or not queue.durable]
        if self.accident:
            parts.append(f"{self.accident} at {self.accident_step}")
        return f"seed {self.seed} ({', '.join(parts)})"


def draw_queue(draw, name):
    queue = Queue(name, flows=[Flow(name)])
    kind = draw.choices(["classic", "priority", "quorum"], [3, 1, 1])[0]
    if kind == "priority":
        queue.arguments["x-max-priority"] = 5
    elif kind == "quorum":
        queue.arguments["x-queue-type"] = "quorum"
        if draw.random() < 0.7:
            queue.arguments["x-delivery-limit"] = 10
    return queue


def configure(draw, queue, settings):
    # Every policy here mirrors, and so does not apply to a quorum queue.
    if queue.setting("queue-type") != "quorum" and draw.random() < 0.5:
        queue.policy |= settings
    else:
        queue.arguments |= {f"x-{key}": value for key, value in settings.items()}


def add_limit(draw, queue, length):
    overflow = draw.choice(["drop-head", "reject-publish"])
    configure(draw, queue, {"max-length": length, "overflow": overflow})


def draw_properties(draw, expirations):
    properties = {}
    if draw.random() < 0.4:
        properties["user_id"] = USER
    if draw.random() < 0.3:
        properties["priority"] = draw.randint(0, 5)
    if draw.random() < 0.25:
        properties["expiration"] = str(draw.choice(expirations))
    return properties


def draw_work_queue(draw, name, may_dead_letter):
    queue = draw_queue(draw, name)
    fates = [Fate.ACK] * 4
    if draw.random() < 0.3:
        fates.append(Fate.REQUEUE)
    if may_dead_letter and draw.random() < 0.5:
        configure(draw, queue, {"dead-letter-exchange": DEAD_LETTER_EXCHANGE})
        fates.append(Fate.REJECT)
    if draw.random() < 0.25:
        configure(draw, queue, {"message-ttl": draw.choice([SHORT_TTL, LONG_TTL])})
    if draw.random() < 0.4:
        queue.flows.append(Flow(name, exchange=""))
    for flow in queue.flows:
        flow.fates = tuple(fates)
        flow.properties = draw_properties(draw, [SHORT_TTL, LONG_TTL])
    # A consumer that republishes into its own full queue would block itself.
    if draw.random() < 0.4:
        add_limit(draw, queue, draw.randint(20, 30))
    elif draw.random() < 0.4:
        queue.flows[0].fates += (Fate.REPUBLISH,)
    queue.consumer = {
        "arguments": queue.arguments if draw.random() < 0.7 else None,
        "binds": draw.random() < 0.4,
        "prefetch": draw.choice([1, 3, 10]),
    }
    return queue


def draw_idle_queue(draw, name):
    queue = draw_queue(draw, name)
    queue.backlog = draw.randint(20, 200)
    queue.flows[0].properties = draw_properties(draw, [LONG_TTL])
    queue.flows[0].size = draw.choice([0, 1000, 20_000])
    if draw.random() < 0.6:
        add_limit(draw, queue, queue.backlog + draw.choice([0, 1, 50]))
    return queue


def draw_retry_queue(draw, target):
    queue = Queue("retry", flows=[Flow("retry", target=target.name)])
    route = {"dead-letter-exchange": EXCHANGE, "dead-letter-routing-key": target.name}
    if draw.random() < 0.3:
        route["dead-letter-exchange"] = ""
    configure(draw, queue, route | {"message-ttl": 1000})
    return queue


def draw_queues(draw, may_dead_letter):
    queues = [draw_work_queue(draw, f"work-{n}", may_dead_letter) for n in range(draw.randint(1, 3))]
    targets = [q for q in queues if not q.setting("max-length") and not q.setting("message-ttl")]
    if may_dead_letter and targets and draw.random() < 0.35:
        queues.append(draw_retry_queue(draw, targets[0]))
    return queues + [draw_idle_queue(draw, f"idle-{n}") for n in range(draw.randint(0, 2))]


def add_surroundings(draw, plan):
    """Adds what the script does not convert. A restart would delete these queues by itself."""
    plan.dead_letter_exchange = draw.choice(["fanout", "direct", "direct"])
    if plan.upgrades or plan.accident == Accident.KILLED_NODE:
        return plan
    if draw.random() < 0.5:
        plan.queues.append(Queue("transient", flows=[Flow("transient")], backlog=50, durable=False))
    if plan.route == IN_PLACE and draw.random() < 0.6:
        queue = Queue("bystander", BYSTANDER, flows=[Flow("bystander")], is_bystander=True)
        plan.queues.append(queue)
    return plan


def draw_plan(seed):
    draw = random.Random(seed)
    nodes = 3 if seed % 10 == 0 else 1
    route = IN_PLACE if (seed // 10 if nodes == 3 else seed) % 2 else BLUE_GREEN
    accident = ACCIDENTS.get(seed % ACCIDENT_PERIOD)
    is_stale = accident in (Accident.RAISED_LIMIT, Accident.LATE_QUEUE)
    slow_calls = ["pause-clients", "step consume-1"] if route == IN_PLACE else ["stop-consumers"]
    plan = Plan(
        seed=seed,
        nodes=nodes,
        route=route,
        upgrades=seed % 20 == 15 or seed % 60 == 10,
        # A crash can lose a classic queue's dead letters without any migration.
        queues=draw_queues(draw, may_dead_letter=accident != Accident.KILLED_NODE),
        slow_call=draw.choice(slow_calls),
        slow_seconds=draw.choice([0, 3, 8]),
        accident=accident,
        accident_step=draw.choice((EARLY_STEPS if is_stale else BUSY_STEPS)[route]),
        accident_delay=round(draw.uniform(0, 0.8), 2),
        victim=draw.randrange(6),
        undoes_after_stop=draw.random() < 0.3,
    )
    return add_surroundings(draw, plan)
