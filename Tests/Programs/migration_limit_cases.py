"""Situations in which limits, expiry or an operator drop messages outside of a transfer."""

import time
from functools import partial

import pika
from local_cluster import wait_for
from migration_application import Application
from migration_clients import EXCHANGE, Fate, Flow
from migration_clusters import erlang
from migration_operator import BLUE_GREEN, IN_PLACE
from migration_plans import BYSTANDER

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
    assert operator.migrate().expect_success().says("not proved, because its length limit")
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
    """Expiry explains no more missing messages than the broker has counted, even with a TTL."""
    app, channel, stall, resume = stall_transfer(operator, arguments, noise)
    app.send(Flow("orders"), 30)
    stall()
    channel.queue_purge("orders")
    resume().expect_stop(f"unexplained: orders.* {unexplained} of 30 messages left the source")


def expired_in_source(noise, operator):
    """Messages with their own expiration expire behind another, which the transfer then takes."""
    app, channel, stall, resume = stall_transfer(operator, {}, noise)
    app.send(Flow("orders"), 1)
    brief = pika.BasicProperties(delivery_mode=2, expiration="1", type=Fate.ACK)
    for _ in range(10):
        channel.basic_publish(EXCHANGE, "orders", b"-1", brief)
    stall()
    run = resume().expect_success()
    assert run.says("1 to a holding queue .confirmed; expiry is assumed.*10 expired"), run.output
    assert run.says(f"dropped: {10 + noise} messages expired"), run.output
    app.expect_no_loss()


def usual_drops(route, operator):
    """A full queue without consumers drops its head, and replies reach no queue, all the time."""
    app = begin(operator, route, orders={"x-max-length": 100}, ring={"x-max-length": 5})
    app.send(Flow("orders"), 70)
    app.send(Flow("ring"), 10)
    app.start_publisher(Flow("ring"))
    app.start_publisher(Flow("departed", exchange=""))
    run = operator.migrate().expect_success()
    assert run.says("dropped: .* length limit") and run.says("dropped: .* no queue"), run.output
    app.stop()
    depths = app.clusters["publishers"].depths(app.vhost)
    assert depths == {"orders": 70, "ring": 5}, depths


def migrate_with_overflow(operator, queue):
    """The first overflow since the node started stops the script. A later one is only listed."""
    counts = """lists:sum([maps:get(messages_dead_lettered_maxlen_total, Values, 0)
                           || Values <- maps:values(rabbit_global_counters:overview())])."""
    is_first = erlang(operator.old.nodes[0], counts) == "0"
    run = operator.migrate()
    if is_first:
        run.expect_stop(f"unexplained: .*{queue}")
        run = operator.migrate()
    assert run.status == is_first and run.says(f"full: {queue}"), run.output
    return run


def paused_bystander(operator):
    """A service also consumes two queues outside the batch, which expire or overflow without it."""
    limited = {"x-queue-type": "quorum", "x-max-length": 20}
    app = begin(operator, IN_PLACE, orders={}, mail=limited, urgent=BYSTANDER)
    for queue in ("mail", "urgent"):
        app.start_service(queue)
    app.await_clients()
    check = operator.run("--check").expect_success()
    assert check.says("may expire: urgent") and check.says("may overflow: mail"), check.output

    def linger():
        app.send(Flow("urgent"), 30)
        app.send(Flow("mail"), 30)
        time.sleep(9)

    operator.at("pause-clients", linger)
    run = migrate_with_overflow(operator, "mail")
    assert run.says("dropped: 10 messages exceeded a length limit"), run.output
    assert {message.flow.queue for message in app.drain()} == {"mail"}


def overflowing_bystanders(operator):
    """The service stops before it is asked to. Its queues overflow, or reject dead letters."""
    rejecting = {"x-max-length": 10, "x-overflow": "reject-publish"}
    quorum = {"x-queue-type": "quorum"}
    retry = {"x-message-ttl": 1, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "jobs"}
    queues = {"jobs": rejecting, "busy": {"x-max-length": 20}, "idle": {"x-max-length": 10}}
    queues = {name: quorum | each for name, each in (queues | {"retry": retry}).items()}
    app = begin(operator, IN_PLACE, orders={}, **queues)
    with app.channel() as service:
        for queue in ("jobs", "busy"):
            service.basic_consume(queue, lambda *_: None)
        app.send(Flow("busy"), 25)
        assert operator.run("--until", "check").expect_success().says("may overflow: jobs")

    def linger():
        with app.channel() as channel:
            channel.queue_declare("late", arguments={"x-expires": 4000})
            for queue in ("retry", "busy", "idle"):
                app.send(Flow(queue), 30)
            time.sleep(6)
            channel.queue_delete(channel.queue_declare("late", passive=True).method.queue)

    operator.at("pause-clients", linger)
    run = migrate_with_overflow(operator, "busy")
    for line in ("full: jobs", "full: idle", "dead-lettered.*: 30 messages expired"):
        assert run.says(line), run.output


def slow_bystander(operator):
    """A queue drops its head before and during the migration, because its consumer is slow."""
    limited = {"x-queue-type": "quorum", "x-max-length": 10}
    app = begin(operator, IN_PLACE, orders={}, latest=limited)
    app.send(Flow("latest"), 30)
    with app.channel() as service:
        service.queue_purge("latest")
        service.basic_qos(prefetch_count=1)
        service.basic_consume("latest", lambda *_: None)
        operator.at("pause-clients", lambda: app.send(Flow("latest"), 30))
        run = operator.migrate().expect_success()
    assert run.says("full: latest") and run.says("dropped: 19 messages"), run.output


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
    "purged-beside-expiry": partial(purged_source, {}, 5, 25),
    "purged-with-ttl": partial(purged_source, {"x-message-ttl": 600_000}, 10, 20),
    "expired-in-source": partial(expired_in_source, 0),
    "expired-beside-expiry": partial(expired_in_source, 100),
    "usual-drops-in-place": partial(usual_drops, IN_PLACE),
    "usual-drops-blue-green": partial(usual_drops, BLUE_GREEN),
    "paused-bystander": paused_bystander,
    "overflowing-bystanders": overflowing_bystanders,
    "slow-bystander": slow_bystander,
}
