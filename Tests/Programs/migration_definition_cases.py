"""Situations in which imported policies and bindings differ from what the clients rely on."""

import pika
from migration_clients import EXCHANGE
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


CASES = {
    "used-new-cluster": used_new_cluster,
    "captured-queue": captured_queue,
    "binding-arguments": binding_arguments,
    "late-old-binding": late_old_binding,
}
