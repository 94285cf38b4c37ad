"""Situations in which imported policies and bindings differ from what the clients rely on."""

from functools import partial

import pika
from migration_clients import EXCHANGE, Flow
from migration_clusters import erlang
from migration_limit_cases import begin
from migration_operator import BLUE_GREEN, IN_PLACE


def used_new_cluster(operator):
    app = begin(operator, BLUE_GREEN, orders={})

    def occupy():
        operator.new.add_vhost(app.vhost)
        operator.new.api(f"queues/{app.vhost}/logistics", "PUT", {"durable": True})
        policy = {"pattern": ".*", "definition": {"max-length": 5}}
        operator.new.api(f"policies/{app.vhost}/leftover", "PUT", policy)

    operator.at("build-cluster", occupy)
    run = operator.migrate()
    run.expect_stop("own queue logistics")
    run.expect_stop("own policy leftover")
    assert operator.new.types(app.vhost).keys() == {"logistics"}


def captured_queue(operator):
    """The copy of a mirroring policy would limit a quorum queue that the operator has accepted."""
    app = operator.begin(IN_PLACE)
    app.set_policy("ha", ".*", {"max-length": 10})
    app.add_queue("orders")
    operator.export()
    operator.at("prepare-nodes", lambda: app.add_queue("ledger", {"x-queue-type": "quorum"}))
    operator.migrate().expect_stop("ledger")
    operator.migrate("--accept").expect_stop("would also apply to ledger")


def binding_arguments(operator):
    """JSON has neither a void value nor the types of integers."""
    app = operator.begin(BLUE_GREEN)
    app.add_queue("orders")
    with app.channel() as channel:
        for arguments in ({"present": None}, {"list": ["a", 1]}):
            channel.queue_bind("orders", "amq.headers", arguments=arguments)
    operator.export()
    operator.migrate().expect_success()
    with app.channel() as channel:
        channel.confirm_delivery()
        for headers in ({"present": "x"}, {"list": ["a", 1]}):
            channel.basic_publish("amq.headers", "", b"", pika.BasicProperties(headers=headers))
    assert operator.new.depths(app.vhost) == {"orders": 2}


def late_old_binding(operator):
    app = begin(operator, BLUE_GREEN, orders={})
    path = f"bindings/{app.vhost}/e/{EXCHANGE}/q/orders"
    operator.at("move-publishers", lambda: operator.old.api(path, "POST", {"routing_key": "late"}))
    operator.migrate().expect_stop("unexplained: orders.*'late'")
    assert {binding["routing_key"] for binding in operator.new.api(path)} == {"orders", "late"}


def selected_queue(route, operator):
    """One queue is converted, while ignored ones come and go. Any other new queue still stops it."""
    app = operator.begin(route)
    for name in ("orders", "mail", "log.1"):
        app.add_queue(name)
    # The pattern also matches the names of holding queues.
    operator.export("--queue", "orders", "--ignore-queues", "log\\.")
    with app.channel() as channel:
        channel.queue_delete("log.1")
        for name in ("log.2", "late"):
            channel.queue_declare(name, durable=True)
        channel.basic_publish("", "log.2", b"line")
    run = operator.migrate()
    run.expect_stop("late")
    assert not run.says(r"queue log\.")
    with app.channel() as channel:
        channel.queue_delete("late")
    for name in ("orders", "mail"):
        app.send(Flow(name), 100)
    operator.migrate().expect_success()
    left = {"log.2": "classic"} if route == IN_PLACE else {}
    operator.expect_types({"orders": "quorum", "mail": "classic"} | left)
    app.expect_no_loss()


def queues_of_clients(operator):
    """Blue-green carries what outlives its client, creates nothing else, and unloads its code."""
    session, late = "mqtt-subscription-pumpqos1", "mqtt-subscription-lateqos1"
    app = operator.begin(BLUE_GREEN)
    for name in ("orders", session, "tasks"):
        app.add_queue(name, durable=name != "tasks")
        app.send(Flow(name), 20)
    with app.channel() as channel:
        channel.queue_declare("pod-1", durable=True, auto_delete=True)
    operator.export()
    app.add_queue(late)
    with app.channel() as channel:
        channel.confirm_delivery()
        channel.basic_publish("", late, b"")
    app.add_queue("idle", durable=False)
    run = operator.migrate()
    run.expect_stop(f"{late} .* 1 messages stay")
    run.expect_stop("idle .* 0 messages stay")
    operator.migrate("--accept").expect_success()
    operator.expect_types({"orders": "quorum", session: "classic", "tasks": "classic"})
    app.expect_no_loss()
    operator.run("--clean-up").expect_success()
    loaded = '[Module || {Module, "migrate.sh"} <- code:all_loaded()].'
    assert [erlang(cluster.nodes[0], loaded) for cluster in operator.clusters()] == ["[]", "[]"]


def stream_stays(operator):
    """Blue-green leaves the messages of a stream behind only with --accept."""
    app = begin(operator, BLUE_GREEN, orders={}, log={"x-queue-type": "stream"})
    app.send(Flow("log"), 5)
    operator.migrate().expect_stop("log .* 5 messages stay")
    operator.migrate("--accept").expect_success()


def dormant_policy(operator):
    """The check names a key of a policy that only a quorum queue obeys."""
    app = operator.begin(IN_PLACE)
    app.add_queue("orders")
    app.set_policy("orders", "^orders$", {"delivery-limit": 1}, mirroring={})
    operator.export()
    assert operator.run("--check").expect_success().says("changes: orders .* delivery-limit")


CASES = {
    "stream-stays": stream_stays,
    "dormant-policy": dormant_policy,
    "queues-of-clients": queues_of_clients,
    "selected-queue-in-place": partial(selected_queue, IN_PLACE),
    "selected-queue-blue-green": partial(selected_queue, BLUE_GREEN),
    "used-new-cluster": used_new_cluster,
    "captured-queue": captured_queue,
    "binding-arguments": binding_arguments,
    "late-old-binding": late_old_binding,
}
