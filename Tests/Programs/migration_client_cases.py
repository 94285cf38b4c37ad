"""Situations with clients that poll, use transactions, subscribe late, or are shovels and links."""

import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from migration_clients import EXCHANGE, Flow
from migration_limit_cases import RETRY, TO_ORDERS, begin, migrate_with_overflow
from migration_operator import BLUE_GREEN, IN_PLACE


def transaction(step, operator):
    """A transaction is open while the bindings move, and the next one opens at its commit."""
    app = begin(operator, IN_PLACE, orders={})
    app.add_exchange("unbound")
    with app.channel() as channel, ThreadPoolExecutor() as threads:
        channel.tx_select()

        def commit():
            time.sleep(10)
            channel.tx_commit()
            channel.basic_publish("unbound", "", b"")

        def publish():
            for _ in range(30):
                channel.basic_publish(EXCHANGE, "orders", b"")
            threads.submit(commit)

        operator.at(f"step {step}", publish)
        operator.migrate().expect_success()
    assert operator.old.depths(app.vhost) == {"orders": 30}


def late_subscription(operator):
    app = begin(operator, BLUE_GREEN, orders={})

    def subscribe():
        with operator.new.connect(app.vhost) as connection:
            connection.channel().queue_bind("orders", EXCHANGE, "refunds")

    operator.at("step carry", subscribe)
    operator.migrate().expect_stop("only the new cluster .*refunds")
    assert operator.migrate("--accept").expect_success().says("accepted: .*refunds")


def polled_queues(operator):
    """Polling keeps a queue from expiring, and a polled queue must not overflow either."""
    retry = TO_ORDERS | {"x-message-ttl": 600_000}
    app = begin(operator, IN_PLACE, orders={"x-max-length": 20, "x-expires": 600_000}, retry=retry)
    app.send(Flow("orders"), 5)
    with app.channel() as channel:
        channel.basic_get("orders")
        operator.run("--check").expect_success()
    app.send(RETRY, 50)
    operator.run("--check").expect_stop("retry.*overflow orders")


def shovel_and_later_ttl(operator):
    app = begin(operator, IN_PLACE, outbox={}, inbox={"x-max-length": 20})
    ends = {"src-queue": "outbox", "dest-queue": "inbox"}
    ends |= dict.fromkeys(["src-uri", "dest-uri"], f"amqp:///{app.vhost}")
    operator.old.api(f"parameters/shovel/{app.vhost}/relay", "PUT", {"value": ends})
    policy = {"pattern": "outbox", "apply-to": "quorum_queues", "definition": {"message-ttl": 3000}}
    operator.old.api(f"operator-policies/{app.vhost}/short", "PUT", policy)
    operator.export()
    run = operator.run("--check")
    run.expect_stop("inbox.*shovel relay")
    run.expect_stop("outbox.*message-ttl 3000")


def flooded_bystander(operator):
    """A resumed client overflows a queue that the script does not move."""
    app = begin(operator, IN_PLACE, orders={}, mail={"x-queue-type": "quorum", "x-max-length": 10})
    app.start_consumer("mail", prefetch=1, delay=0.5)
    app.await_clients()
    operator.at("resume-consumers", lambda: app.send(Flow("mail"), 60))
    migrate_with_overflow(operator, "mail")


def federation_queue(operator):
    """The consumer of a federation link stays until the publishers move."""
    name = "federation: events -> downstream"
    app = begin(operator, BLUE_GREEN, orders={}, **{name: {}})
    link = operator.old.connect(app.vhost)
    link.channel().basic_consume(name, lambda *_: None)
    app.send(Flow(name), 3)
    operator.at("move-publishers", link.close)
    operator.migrate().expect_stop("federation: .* 3 messages stay")
    with operator.old.connect(app.vhost) as connection:
        connection.channel().queue_delete(name)
    operator.migrate().expect_success()


CASES = {
    "transaction-at-divert": partial(transaction, "divert-1"),
    "transaction-at-rebind": partial(transaction, "rebind-1"),
    "late-subscription": late_subscription,
    "polled-queues": polled_queues,
    "shovel-and-later-ttl": shovel_and_later_ttl,
    "flooded-bystander": flooded_bystander,
    "federation-queue": federation_queue,
}
