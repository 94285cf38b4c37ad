#!/usr/bin/python3
"""Checks the table of migration concerns against real RabbitMQ, without any of Stoat's code.

    concerns.py [VERSION...] [ROW...]    by default, every installed version and every row

Each row is a function named after its id. It asserts the behaviour on the versions where the concern
applies and the opposite on the others. One node runs at a time. Needs pika. The rows group-size and
plugin-queue, and the list of supported upgrades, rest on RabbitMQ's source and are not checked here.

Exit codes: 0 every row holds, 1 one does not, 64 bad usage.
"""

import sys
import time
from collections.abc import Callable
from functools import partial

import concerns_declarations as declarations
import pika
from concerns_host import (
    OK,
    TYPES,
    Host,
    Table,
    expect,
    since,
    upstream_defaults,
    wait_for,
)
from pika.adapters.blocking_connection import BlockingChannel
from single_node import Node, installations

ACCESS_REFUSED = 403
NOT_IMPLEMENTED = 540
MEBIBYTE = 1 << 20
MANY = 30


def dead_letters_to(queue: str) -> Table:
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


def consume(channel: BlockingChannel, queue: str, **options: object) -> list[bytes]:
    """Starts a consumer that never acknowledges. Returns the list to which it adds what it gets."""
    bodies: list[bytes] = []
    channel.basic_consume(queue, lambda *delivery: bodies.append(delivery[-1]), **options)
    return bodies


def delivery_order(host: Host, queue: str, *priorities: int | None) -> list[int | None]:
    for index, priority in enumerate(priorities):
        host.publish(queue, str(index), priority=priority)
    return [priorities[int(body)] for body in host.drain(queue)]


def priorities_missing(host: Host) -> str:
    host.create("classic", "classic", {"x-max-priority": 9})
    host.create("quorum", "quorum")
    expect("classic", delivery_order(host, "classic", 1, 9), [9, 1])
    expect("quorum", delivery_order(host, "quorum", 1, 9), [9, 1] if host.since("4.0") else [1, 9])
    return "priorities take effect" if host.since("4.0") else "priorities are ignored"


def priorities_two(host: Host) -> str:
    host.create("quorum", "quorum")
    published = [0, 4, 1, 5, 9, 6, 8, 7]
    order = delivery_order(host, "quorum", *published)
    if host.since("4.3"):
        expect("order", order, sorted(published, reverse=True))
        return "strict order"
    if host.since("4.0"):
        expect("order", order, [5, 9, 0, 6, 8, 4, 7, 1])
        return "two messages above priority 4 for each other message"
    expect("order", order, published)
    return "order of publication"


def priorities_clamped(host: Host) -> str:
    host.create("classic", "classic", {"x-max-priority": 255})
    host.create("quorum", "quorum")
    published = (3, None, 5, 30, 31, 200)
    expect("classic", delivery_order(host, "classic", *published), [200, 31, 30, 5, 3, None])
    order = delivery_order(host, "quorum", *published)
    expect(f"clamped in {order}", order == [31, 200, 30, 5, None, 3], host.since("4.3"))
    return "200 counts as 31, and no priority as 4" if host.since("4.3") else "does not apply"


def priorities_implicit(host: Host) -> str:
    for kind in TYPES:
        host.create(kind, kind)
        reorders = kind == "quorum" and host.since("4.0")
        expect(kind, delivery_order(host, kind, None, 9), [9, None] if reorders else [None, 9])
    return "only a quorum queue reorders" if host.since("4.0") else "neither type reorders"


def overflow_dlx(host: Host) -> str:
    overflow = "reject-publish-dlx"
    host.set_policy("-policy$", {"overflow": overflow})
    for kind in TYPES:
        for source, arguments in (("argument", {"x-overflow": overflow}), ("policy", {})):
            name = f"{kind}-{source}"
            host.create(f"{name}-dead", "classic")
            host.create(name, kind, {"x-max-length": 2} | dead_letters_to(f"{name}-dead") | arguments)
            expect(
                f"{name}: confirmed, kept and dead-lettered",
                (host.publish(name, *"abcd"), host.drain(name), host.drain(f"{name}-dead")),
                (2, ["a", "b"], ["c", "d"]) if kind == "classic" else (4, ["c", "d"], ["a", "b"]),
            )
    return "a quorum queue accepts it and drops the head instead"


def policy_choice(host: Host) -> str:
    host.set_policy(".*", {"queue-mode": "lazy", "max-length": 1})
    for kind, kept in (("classic", ["b"]), ("quorum", ["a", "b"])):
        host.create(kind, kind)
        host.publish(kind, "a", "b")
        expect(kind, host.drain(kind), kept)
    return "one key of classic queues lifts the policy's limit from a quorum queue"


def policy_after_upgrade(host: Host) -> str:
    host.set_policy(".*", {"queue-leader-locator": "balanced", "max-length": 1})
    host.create("q", "classic")
    host.publish("q", "a", "b")
    expect("classic", host.drain("q"), ["b"] if host.since("4.0") else ["a", "b"])
    return f"a classic queue {'obeys' if host.since('4.0') else 'ignores'} a policy with a locator"


def overflow_overshoot(host: Host) -> str:
    limit, confirmed = 5, {}
    for kind in TYPES:
        host.create(kind, kind, {"x-max-length": limit, "x-overflow": "reject-publish"})
        confirmed[kind] = host.publish(kind, *["m"] * 20)
        expect(f"{kind}: kept", len(host.drain(kind)), confirmed[kind])
    expect("classic", confirmed["classic"], limit)
    expect(f"quorum, {confirmed['quorum']} confirmed", limit < confirmed["quorum"] < 20, True)
    return f"a quorum queue with a limit of {limit} accepts {confirmed['quorum']}"


def expires(host: Host) -> str:
    uses = ("idle", "redeclared", "passive", "published", "polled", "consumed")
    lease = {"x-expires": 3000}
    channel = host.channel()
    # Redeclaring would recreate an expired queue, but without its message.
    for kind in TYPES:
        for use in uses:
            host.create(f"{kind}-{use}", kind, lease)
            if use == "consumed":
                consume(channel, f"{kind}-{use}")
        host.publish(f"{kind}-redeclared", "m")
    # A quorum queue notices its expiry at a tick, every 5 s.
    deadline = time.monotonic() + 12
    while time.monotonic() < deadline:
        for kind in TYPES:
            host.create(f"{kind}-redeclared", kind, lease)
            host.declare(f"{kind}-passive", passive=True)
            host.publish(f"{kind}-published", "m")
            host.reply(partial(BlockingChannel.basic_get, queue=f"{kind}-polled"))
        time.sleep(0.3)
    survivors = {
        kind: {use for use in uses if host.queue(f"{kind}-{use}")}
        - (set() if host.drain(f"{kind}-redeclared") else {"redeclared"})
        for kind in TYPES
    }
    expect("classic", survivors["classic"], {"redeclared", "passive", "polled", "consumed"})
    expect("quorum", survivors["quorum"], {"polled", "consumed"})
    return "basic.get and consumers renew a quorum queue's lease; declarations do not"


def deliveries(host: Host, queue: str, give_back: str, most: int = MANY) -> int:
    """How often one message is delivered if it is given back each time, up to `most`."""
    host.publish(queue, "m")
    for count in range(most):
        channel = host.channel()
        method, _, _ = next(channel.consume(queue, inactivity_timeout=1.5))
        if not method:
            channel.close()
            return count
        # A plain cancellation, so that the message is not delivered here again.
        channel.basic_cancel(method.consumer_tag)
        if give_back == "nack":
            channel.basic_nack(method.delivery_tag)
        elif give_back == "reject":
            channel.basic_reject(method.delivery_tag)
        elif give_back == "connection":
            host.disconnect()
            continue
        channel.close()
    return most


def delivery_limit(host: Host) -> str:
    limited = host.since("4.0")
    host.create("classic", "classic")
    host.create("default", "quorum")
    host.create("argument", "quorum", {"x-delivery-limit": -1})
    expect("classic", deliveries(host, "classic", "reject"), MANY)
    expect("default", deliveries(host, "default", "reject"), 21 if limited else MANY)
    expect("-1 as an argument", deliveries(host, "argument", "reject"), MANY if limited else 1)
    unlimited = declarations.policy({"delivery-limit": -1}) | {"name": "unlimited"}
    expect("-1 is valid in a policy", host.imports(policies=[unlimited]), limited)
    if not limited:
        return "no default; -1 as an argument drops a message at its first return"
    host.create("new", "quorum")
    expect("-1 as a policy, new queue", deliveries(host, "new", "reject"), MANY)
    expect("-1 as a policy, existing queue", deliveries(host, "default", "reject"), MANY)
    return "21 deliveries by default; -1 disables the limit"


def delivery_limit_nacks(host: Host) -> str:
    for way in ("nack", "reject", "channel", "connection"):
        host.create(way, "quorum", {"x-delivery-limit": 2})
        counts = way != "nack" or not host.since("4.3")
        expect(way, deliveries(host, way, way, most=8), 3 if counts else 8)
    return "all but nack count" if host.since("4.3") else "nack, reject and closing all count"


def survives_missing_target(host: Host, name: str, kind: str, arguments: Table) -> bool:
    """Whether a message that expires while its dead-letter queue is missing arrives there later."""
    host.create(name, kind, {"x-message-ttl": 100} | dead_letters_to(f"{name}-dead") | arguments)
    expect(f"{name}: confirmed", host.publish(name, "early"), 1)
    time.sleep(1)
    host.create(f"{name}-dead", "quorum")
    host.publish(name, "late")
    arrived = host.drain(f"{name}-dead", quiet=3)
    expect(f"{name}: a later message in {arrived}", "late" in arrived, True)
    return "early" in arrived


def dead_letter_strategy(host: Host) -> str:
    # Shortens the wait for a second attempt, which is three minutes by default.
    host.node.ctl(
        "eval", "application:set_env(rabbit, dead_letter_worker_publisher_confirm_timeout, 500)."
    )
    strategy = {"x-dead-letter-strategy": "at-least-once"}
    both = strategy | {"x-overflow": "reject-publish"}
    expect("alone", survives_missing_target(host, "alone", "quorum", strategy), False)
    expect("with reject-publish", survives_missing_target(host, "both", "quorum", both), True)
    return "at-least-once takes effect only with reject-publish"


def dead_letter_missing_target(host: Host) -> str:
    for kind in TYPES:
        expect(kind, survives_missing_target(host, kind, kind, {}), False)
    return "both types lose the message"


def message_size(host: Host) -> str:
    limit = 16 if host.since("4.0") else 128

    def publish(size: int, channel: BlockingChannel) -> None:
        channel.confirm_delivery()
        channel.basic_publish("", "nowhere", bytes(size))

    expect("at the limit", host.reply(partial(publish, limit * MEBIBYTE)), OK)
    expect("above it", host.reply(partial(publish, limit * MEBIBYTE + 1)), declarations.REFUSED)
    return f"the limit is {limit} MiB"


def global_prefetch(host: Host) -> str:
    def hold(queue: str, counts: list[int], channel: BlockingChannel) -> None:
        channel.basic_qos(prefetch_count=2, global_qos=True)
        consumers = [consume(channel, queue), consume(channel, queue)]
        channel.connection.sleep(1)
        counts.append(sum(map(len, consumers)))

    seen = {}
    for kind in TYPES:
        host.create(kind, kind)
        host.publish(kind, *"abcdef")
        counts: list[int] = []
        seen[kind] = (host.reply(partial(hold, kind, counts)), counts)
    if host.since("4.3"):
        expect("reply and deliveries", seen, {"classic": (OK, [4]), "quorum": (OK, [4])})
        return "the limit becomes one per consumer on both types"
    expect("reply and deliveries", seen, {"classic": (OK, [2]), "quorum": (NOT_IMPLEMENTED, [])})
    return "consuming from a quorum queue closes the connection"


def exclusive_consumer(host: Host) -> str:
    for kind, second in (("classic", ACCESS_REFUSED), ("quorum", OK)):
        host.create(kind, kind)
        consume(host.channel(), kind, exclusive=True)
        expect(kind, host.reply(partial(consume, queue=kind, exclusive=True)), second)
    return "a quorum queue ignores the flag and admits a second consumer"


def cancel_on_ha_failover(host: Host) -> str:
    refused = not host.since("4.0")
    for kind, reply in (("classic", OK), ("quorum", declarations.REFUSED if refused else OK)):
        host.create(kind, kind)
        for value in (True, False):
            start = partial(consume, queue=kind, arguments={"x-cancel-on-ha-failover": value})
            expect(f"{kind}, {value}", host.reply(start), reply)
    return "a quorum queue refuses the consumer" if refused else "the argument is ignored"


def shovel_redeclares(host: Host) -> str:
    for default in TYPES:
        # 3.10 knows only this spelling.
        with Host(host.node, defaultqueuetype=default) as shovelled:
            expect_shovel_redeclares(shovelled, default)
    return "deleting the source recreates both queues; deleting the destination loses messages"


def expect_shovel_redeclares(host: Host, default: str) -> None:
    uri = f"amqp:///{host.name}"
    for name in ("source", "destination"):
        host.create(name, "classic")
    ends = {"src-uri": uri, "src-queue": "source", "dest-uri": uri, "dest-queue": "destination"}
    host.set_parameter("shovel", "shovel", ends | {"reconnect-delay": 1})
    host.publish("source", "first")
    wait_for("the shovel", partial(host.drain, "destination", 0.1))

    host.channel().queue_delete("destination")
    expect("confirmed", host.publish("source", "lost"), 1)
    time.sleep(3)
    expect("the deleted destination", host.type_of("destination"), None)
    held = host.node.ctl("list_queues", "--vhost", host.name, "name", "messages")
    expect(f"the source is empty in {held!r}", "source\t0" in held, True)

    host.channel().queue_delete("source")
    wait_for("both queues", lambda: host.queue("source") and host.queue("destination"))
    expect("types", (host.type_of("source"), host.type_of("destination")), (default, default))
    expect("the destination's messages", host.drain("destination"), [])
    host.node.api(f"parameters/shovel/{host.name}/shovel", "DELETE")


def federation_policy(host: Host) -> str:
    with Host(host.node) as upstream:
        host.set_parameter("federation-upstream", "up", {"uri": f"amqp:///{upstream.name}"})
        for key, value in (("federation-upstream", "up"), ("federation-upstream-set", "all")):
            host.set_policy(f"-{value}$", {key: value})
            for kind in TYPES:
                name = f"{kind}-{value}"
                upstream.create(name, kind)
                upstream.publish(name, "m")
                host.create(name, kind)
                _, _, body = next(host.channel().consume(name, inactivity_timeout=15))
                expect(f"{key} on {kind}", body, b"m")
        host.node.api(f"parameters/federation-upstream/{host.name}/up", "DELETE")
    return "both keys federate a quorum queue"


def upgrade_path(version: str) -> str:
    """What a node that was upgraded in place from 3.13 keeps."""
    if not since(version, "4.0"):
        return "does not apply"
    series = {".".join(each.split(".")[:2]): each for each in installations()}
    needed = ["3.13", "4.2"] if since(version, "4.3") else ["3.13"]
    if not set(needed) <= set(series):
        return f"SKIPPED: needs {' and '.join(needed)}"
    first, *steps = [series[each] for each in needed] + [version]
    mirrored = {"ha-mode": "all", "max-length": 2}
    with Node(first, declarations.RELAXED) as node, Host(node) as host:
        host.set_policy(".*", mirrored)
        for kind in TYPES:
            host.create(kind, kind)
            host.publish(kind, "a", "b")
        expect("a typeless client before", host.declare("quorum"), declarations.REFUSED)
        host.disconnect()
        for step in steps:
            node.restart(step, upstream_defaults(step) + declarations.RELAXED)
            node.ctl("enable_feature_flag", "all")
        expect("a typeless client after", host.declare("quorum"), OK)
        policies = node.api(f"policies/{host.name}")
        expect("policies", [each["definition"] for each in policies], [mirrored])
        expect("importing them again", host.imports(policies=policies), False)
        # The ha-* key still keeps the whole policy from the quorum queue.
        for kind, kept in (("classic", ["b", "c"]), ("quorum", ["a", "b", "c"])):
            host.publish(kind, "c")
            expect(kind, host.drain(kind), kept)
        # The queue adopts the new default at a tick, every 5 s.
        time.sleep(11)
        expect("the delivery limit", deliveries(host, "quorum", "reject"), 21)
    return f"from {first}: ha-* keys stay in policies, which then cannot be imported"


# These get a virtual host of their own on a shared node.
SHARED: list[Callable[[Host], str]] = [
    declarations.non_durable,
    declarations.auto_delete,
    declarations.exclusive,
    declarations.server_named,
    declarations.classic_arguments,
    declarations.unreplicated,
    priorities_missing,
    priorities_two,
    priorities_clamped,
    priorities_implicit,
    overflow_dlx,
    policy_choice,
    policy_after_upgrade,
    overflow_overshoot,
    expires,
    delivery_limit,
    delivery_limit_nacks,
    dead_letter_strategy,
    dead_letter_missing_target,
    message_size,
    global_prefetch,
    exclusive_consumer,
    cancel_on_ha_failover,
    shovel_redeclares,
    federation_policy,
]
# These get the version and start their own nodes.
SEPARATE: list[Callable[[str], str]] = [
    declarations.transient_denied,
    declarations.redeclaration,
    upgrade_path,
]


def row_id(row: Callable[..., str]) -> str:
    return row.__name__.replace("_", "-")


def report(version: str, name: str, check: Callable[[], str]) -> bool:
    try:
        holds, text = True, check()
    except (AssertionError, OSError, RuntimeError, pika.exceptions.AMQPError) as error:
        holds, text = False, f"{type(error).__name__}: {error}"
    print(f"{'ok' if holds else 'FAILED':6} {version:7} {name:27} {text}", flush=True)
    return holds


def in_new_host(node: Node, row: Callable[[Host], str]) -> str:
    with Host(node) as host:
        return row(host)


def check_version(version: str, wanted: set[str]) -> bool:
    results = []
    if shared := [row for row in SHARED if row_id(row) in wanted]:
        plugins = ("rabbitmq_shovel", "rabbitmq_federation")
        with Node(version, upstream_defaults(version), plugins) as node:
            for row in shared:
                results.append(report(version, row_id(row), partial(in_new_host, node, row)))
    results += [
        report(version, row_id(row), partial(row, version))
        for row in SEPARATE
        if row_id(row) in wanted
    ]
    return all(results)


def main(words: list[str]) -> int:
    rows = {row_id(row) for row in SHARED + SEPARATE}
    installed = sorted(installations())
    if not installed or set(words) - rows - set(installed):
        print("usage: concerns.py [VERSION...] [ROW...]", file=sys.stderr)
        print(f"installed versions: {' '.join(installed) or 'none'}", file=sys.stderr)
        print(f"rows: {' '.join(sorted(rows))}", file=sys.stderr)
        return 64
    versions = [word for word in words if word in installed] or installed
    results = [check_version(version, rows & set(words) or rows) for version in versions]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
