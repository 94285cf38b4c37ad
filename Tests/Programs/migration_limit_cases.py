"""Situations in which limits, expiry or an operator drop messages outside of a transfer."""

import time
from functools import partial

import pika
from local_cluster import wait_for
from migration_application import Application
from migration_clients import EXCHANGE, Fate, Flow
from migration_operator import BLUE_GREEN, IN_PLACE

BRIEF = 5
TO_ORDERS = {"x-dead-letter-exchange": EXCHANGE, "x-dead-letter-routing-key": "orders"}
RETRY = Flow("retry", target="orders")


def begin(operator, route, **queues):
    app = operator.begin(route)
    for name, arguments in queues.items():
        app.add_queue(name, arguments)
    operator.export()
    return app


def begin_retries(operator, route, ttl):
    app = begin(operator, route, orders={"x-max-length": 20}, retry=TO_ORDERS | {"x-message-ttl": ttl})
    app.start_consumer("orders", prefetch=1)
    app.await_clients()
    return app


def retry_burst(route, operator):
    """The retries that collect during the pause would expire together, into a small queue."""
    app = begin_retries(operator, route, 1000)
    operator.at("step empty-1" if route == IN_PLACE else "step consume", lambda: app.send(RETRY, 80))
    operator.migrate().expect_success()
    app.expect_no_loss()


def retry_backlog(operator):
    begin_retries(operator, IN_PLACE, 600_000).send(RETRY, 50)
    operator.migrate().expect_stop("retry.*overflow orders")
    assert not operator.has_paused()


def unsafe_pause(operator):
    app = begin(
        operator,
        BLUE_GREEN,
        orders={"x-max-length": 10},
        once={"x-queue-type": "quorum", "x-delivery-limit": 0},
        leased=TO_ORDERS | {"x-expires": 600_000},
    )
    with app.channel() as channel:
        by_name = TO_ORDERS | {"x-dead-letter-exchange": ""}
        channel.queue_declare("delay", exclusive=True, arguments=by_name)
        for queue in ("orders", "once"):
            channel.basic_consume(queue, lambda *_: None)
        for queue in ("orders", "delay"):
            app.send(Flow(queue, exchange=""), 15)
        run = operator.run("--check")
    for cause in ("orders.*15 unacked", "once.*limit of 0", "leased.*expir", "delay.*by name"):
        run.expect_stop(cause)
    run.expect_stop("delay.*reply queue")


def overflow_option(overflow, operator):
    """--overflow frees one queue, but not its namesake in another virtual host."""
    first = operator.begin(IN_PLACE)
    second = Application(operator.old, f"{operator.vhost}-2")
    for batch, app in enumerate((first, second), 1):
        app.add_queue("orders", {"x-max-length": 10, "x-overflow": overflow})
        operator.at(f"step empty-{batch}", partial(app.send, Flow("orders"), 300))
    operator.export()
    operator.migrate(timeout=BRIEF).expect_stop(f"--overflow '{first.vhost}' 'orders'")
    run = operator.migrate("--overflow", first.vhost, "orders", timeout=2 * BRIEF)
    run.expect_stop(f"--overflow '{second.vhost}' 'orders'")
    second.start_consumer("orders", delay=0)
    assert operator.migrate().expect_success().says("not proved, because of --overflow")
    second.expect_no_loss()


def back_to_expired_queue(operator):
    """The old queue has expired, and a message has headers that nearly fill a frame."""
    app = begin(operator, BLUE_GREEN, orders={"x-expires": 600_000})
    operator.migrate().expect_success()
    operator.old.api(f"queues/{app.vhost}/orders", "DELETE")
    app.send(Flow("orders"), 20)
    large = pika.BasicProperties(type=Fate.ACK, headers={"trace": "at line 1; " * 11_000})
    with app.channel() as channel:
        channel.basic_publish(EXCHANGE, "orders", b"-1", large)
    operator.run("--back").expect_success()
    app.send(Flow("orders"), 20)
    assert operator.old.depths(app.vhost) == {"orders": 41}
    app.expect_no_loss()


def forgotten_publisher(operator):
    app = begin(operator, BLUE_GREEN, orders={})
    operator.migrate().expect_success()
    app.clusters["publishers"] = operator.old
    app.send(Flow("orders"), 7)
    operator.migrate().expect_success()
    app.expect_no_loss()


def purged(place, operator):
    app = begin(operator, IN_PLACE, orders={})
    app.send(Flow("orders"), 10)
    operator.run("--until", "empty-1").expect_success()
    app.send(Flow("orders"), 10)
    time.sleep(3)
    with app.channel() as channel:
        channel.queue_purge(f"migration.{place}.orders")
    wait_for(lambda: operator.migrate().says("proof: "), "the last step")
    for run in operator.runs[2:]:
        run.expect_stop("unexplained: .*orders")


def stall_transfer(operator, arguments, noise):
    """Stops the script in a transfer that cannot connect, while `noise` other messages expire."""
    app = begin(operator, IN_PLACE, orders=arguments)
    limit = f"vhost-limits/{app.vhost}/max-connections"
    channel = operator.enter_context(app.channel())
    channel.confirm_delivery()

    def stall():
        operator.at("step empty-1", lambda: operator.old.api(limit, "PUT", {"value": 0}))
        operator.migrate(timeout=BRIEF).expect_stop("orders.*messages to move")
        channel.queue_declare("presence", exclusive=True, arguments={"x-message-ttl": 0})
        for _ in range(noise):
            channel.basic_publish("", "presence", b"")
        channel.queue_delete("presence")

    def resume():
        operator.old.api(limit, "DELETE")
        return operator.migrate()

    return app, channel, stall, resume


def purged_source(arguments, noise, unexplained, operator):
    """Neither the expiry of other queues nor a TTL alone explains a purge."""
    app, channel, stall, resume = stall_transfer(operator, arguments, noise)
    app.send(Flow("orders"), 30)
    stall()
    channel.queue_purge("orders")
    resume().expect_stop(f"unexplained: orders.* {unexplained} of 30 messages left the source")


def expired_in_source(noise, operator):
    """Messages with their own expiration expire behind others, which the transfer then takes."""
    app, channel, stall, resume = stall_transfer(operator, {}, noise)
    app.send(Flow("orders", properties={"expiration": "600000"} if noise else {}), 1)
    brief = pika.BasicProperties(delivery_mode=2, expiration="1", type=Fate.ACK)
    for _ in range(10):
        channel.basic_publish(EXCHANGE, "orders", b"-1", brief)
    stall()
    run = resume().expect_success()
    proof = "confirmed; expiry is assumed" if noise else "counted at both ends"
    assert run.says(f"1 to a holding queue .{proof}.*and 10 expired first"), run.output
    app.expect_no_loss()


def ring_buffer(overflows, operator):
    """Another queue drops by design. That neither accuses this one nor hides its own overflow."""
    ring = {"x-queue-type": "quorum", "x-max-length": 1}
    app = begin(operator, IN_PLACE, orders={"x-max-length": 100}, ring=ring)
    app.send(Flow("orders"), 70)
    app.start_publisher(Flow("ring"))
    if overflows:
        operator.at("resume-publishers", lambda: app.send(Flow("orders", exchange=""), 40))
        operator.migrate().expect_stop("unexplained: .*orders")
    else:
        operator.migrate().expect_success()


CASES = {
    "retry-burst-in-place": partial(retry_burst, IN_PLACE),
    "retry-burst-blue-green": partial(retry_burst, BLUE_GREEN),
    "retry-backlog": retry_backlog,
    "unsafe-pause": unsafe_pause,
    "overflow-drop-head": partial(overflow_option, "drop-head"),
    "overflow-reject-publish": partial(overflow_option, "reject-publish"),
    "back-to-expired-queue": back_to_expired_queue,
    "forgotten-publisher": forgotten_publisher,
    "purged-backlog": partial(purged, "backlog"),
    "purged-incoming": partial(purged, "incoming"),
    "purged-beside-expiry": partial(purged_source, {}, 100, 30),
    "purged-with-ttl": partial(purged_source, {"x-message-ttl": 600_000}, 10, 20),
    "expired-in-source": partial(expired_in_source, 0),
    "expired-beside-expiry": partial(expired_in_source, 100),
    "ring-buffer": partial(ring_buffer, False),
    "ring-buffer-and-overflow": partial(ring_buffer, True),
}
