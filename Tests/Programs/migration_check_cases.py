"""What the script must notice or report before it does harm."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

from local_cluster import wait_for
from migration_application import MIRRORED, Application
from migration_clients import Flow
from migration_operator import BLUE_GREEN, IN_PLACE, SHORT_TIMEOUT
from pika import BasicProperties
from pika.exceptions import AMQPError
from single_node import LOOPBACK


def check_only_reads(operator):
    app = operator.begin(IN_PLACE)
    app.add_queue("orders")
    app.add_queue("quotes", {"x-message-ttl": 60_000})
    app.send(Flow("orders"), 123)
    operator.export()

    def snapshot():
        return operator.old.api("definitions"), operator.old.depths(app.vhost)

    before = snapshot()
    run = operator.run("--check").expect_success()
    assert snapshot() == before, "--check changed the cluster"
    assert all(call[0] == "step" for call in operator.calls), f"--check asked for {operator.calls}"
    assert run.says(f"backlog: orders in {app.vhost}: 123 messages"), "it printed no backlog"
    assert run.says(f"may expire: quotes in {app.vhost}"), "it did not announce the TTL"
    assert not run.says("may expire: orders"), "it announced a TTL that does not exist"
    with app.channel() as channel:
        assert not channel.basic_get("orders")[0].redelivered, "--check requeued a message"
    run = operator.migrate().expect_success()
    assert run.says(f"proof: orders in {app.vhost}: "), "the run ended without a proof"
    app.expect_no_loss()


def accept_difference(operator):
    """A queue that appears after the first step stops the script until the operator accepts it."""
    app = operator.begin(IN_PLACE)
    app.add_queue("orders")
    app.send(Flow("orders"), 50)
    operator.export()
    operator.at("step refill-1", lambda: app.add_queue("refunds"))
    operator.migrate().expect_stop("refunds")
    operator.migrate("--accept").expect_success()
    operator.expect_types({"orders": "quorum", "refunds": "classic"})
    app.expect_no_loss()


def migrate_under_limit(operator, app, limit, value):
    """A client keeps connecting and declaring a temporary queue, which the limit has room for."""
    for number in range(4):
        app.add_queue(f"orders-{number}")
        app.send(Flow(f"orders-{number}"), 20)
    operator.old.api(f"vhost-limits/{app.vhost}/{limit}", "PUT", {"value": value})
    operator.export()
    refusals = []
    with ThreadPoolExecutor() as threads:
        run = threads.submit(operator.migrate, timeout=2 * SHORT_TIMEOUT)
        while not run.done():
            try:
                with app.channel() as channel:
                    channel.queue_delete(channel.queue_declare("", exclusive=True).method.queue)
            except AMQPError as error:
                refusals.append(error)
            time.sleep(0.3)
    assert not refusals, f"a client was refused: {refusals[0]!r}"
    if run.result().status != 0:
        assert not operator.has_paused(), f"it paused clients, and then ended with {run.result()}"
        run.result().expect_stop(limit)
    app.expect_no_loss()


def max_queues(operator):
    """The limit is on the virtual host of the second batch."""
    operator.begin(IN_PLACE).add_queue("audit")
    migrate_under_limit(operator, Application(operator.old, f"{operator.vhost}-2"), "max-queues", 6)


def max_connections(operator):
    migrate_under_limit(operator, operator.begin(IN_PLACE), "max-connections", 4)


def malformed_uri(operator):
    app = operator.begin(BLUE_GREEN)
    app.add_queue("orders")
    app.send(Flow("orders"), 50)
    operator.export()
    valid = operator.old_uri
    address = f"{LOOPBACK}:{operator.old.nodes[0].amqp_port}"
    for uri in (f"amqp://guest:Sup3r/S3cret@{address}", f"amqp://guest:Sup3rS3cret@{address}/%2f"):
        operator.old_uri = uri
        runs = [operator.migrate(timeout=SHORT_TIMEOUT), operator.run("--check")]
        assert not any(run.says("Sup3r|S3cret") for run in runs), "it printed the password"
        runs[0].expect_stop("OLD_URI")
        assert not operator.has_paused(), "it stopped the consumers before it tried OLD_URI"
    operator.old_uri = valid
    operator.migrate().expect_success()
    app.expect_no_loss()


def boot_definitions(operator):
    """The node loads a mirroring policy at every start, with which RabbitMQ 4 does not boot."""
    policy = {"vhost": "/", "name": "boot", "pattern": ".*", "apply-to": "queues", "priority": 0}
    definitions = {
        "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
        "vhosts": [{"name": "/"}],
        "policies": [policy | {"definition": MIRRORED}],
    }
    path = operator.directory / "at-boot.json"
    path.write_text(json.dumps(definitions))
    app = operator.begin(IN_PLACE, conf=f"load_definitions = {path}")
    app.add_queue("orders")
    app.send(Flow("orders"), 50)
    operator.export()
    operator.run("--until", "flags-3-13").expect_stop(f"load_definitions|{path.name}")
    operator.run("--back").expect_success()
    operator.expect_types({"orders": "classic"})
    app.expect_no_loss()


def add_retry_queues(operator, app):
    """Classic and quorum queues with every mix of arguments and policy. Returns their names."""
    strategies = [{}] + [{"dead-letter-strategy": f"at-{way}-once"} for way in ("least", "most")]
    overflows = [{}, {"overflow": "reject-publish"}, {"overflow": "drop-head"}]
    mixes = [strategy | overflow for strategy in strategies for overflow in overflows]
    declarations = [mix | {"queue-type": "quorum"} for mix in mixes]
    declarations += [*overflows, {"overflow": "reject-publish-dlx"}]
    app.add_exchange("nowhere")
    names = []
    for row, mix in enumerate(mixes):
        policy = {"pattern": f"^retry-{row}-", "priority": 9, "apply-to": "quorum_queues"}
        policy["definition"] = mix | {"dead-letter-exchange": "nowhere"}
        operator.old.api(f"policies/{app.vhost}/retry-{row}", "PUT", policy)
        for column, declaration in enumerate(declarations):
            names.append(f"retry-{row}-{column}")
            arguments = {f"x-{key}": value for key, value in declaration.items()}
            app.add_queue(names[-1], arguments | {"x-message-ttl": 1})
    return names


def dead_letter_precedence(operator):
    """The check and the stop name exactly the queues that drop an unroutable dead letter."""
    app = operator.begin(IN_PLACE)
    queues = add_retry_queues(operator, app)
    operator.export()

    def named(run):
        return {name for name in queues if run.says(f"{name} in {app.vhost} dead-letters at most")}

    def dropping():
        depths = operator.old.depths(app.vhost)
        return {name for name in queues if depths[name] == 0}

    predicted = named(operator.run("--check").expect_success())
    operator.migrate().expect_success()
    stop = operator.run()
    stop.expect_stop("dead-letters at most once")
    assert named(stop) == predicted, f"--check and the stop differ in {named(stop) ^ predicted}"
    for name in queues:
        app.send(Flow(name), 1)
    wait_for(lambda: predicted <= dropping(), "the named queues to drop their dead letters", 60)
    assert dropping() == predicted, f"the script missed {dropping() - predicted}"
    assert predicted != set(queues), "no queue kept its dead letter"


def unseen_expiry(operator):
    """--check names every queue that drops a dead letter, although it sees no expiry."""
    app = operator.begin(IN_PLACE)
    app.add_exchange("nowhere")
    letters = {"x-dead-letter-exchange": "nowhere"}
    safe = {"dead-letter-strategy": "at-least-once", "overflow": "reject-publish"}
    queues = {
        "converted": letters,
        "quorum": letters | {"x-queue-type": "quorum"},
        "safe-converted": letters,
        "safe-classic": letters | {"x-max-priority": 5},
    }
    for name, arguments in queues.items():
        app.add_queue(name, arguments)
    app.add_queue("orders")
    policy = {"pattern": "^safe-", "priority": 9, "apply-to": "queues", "definition": safe}
    operator.old.api(f"policies/{app.vhost}/safe", "PUT", policy)
    operator.export()

    def named(run):
        names = [*queues, "orders"]
        return {name for name in names if run.says(f"may lose dead letters: {name} in {app.vhost}")}

    def dropping():
        depths = operator.old.depths(app.vhost)
        return {name for name in queues if depths[name] == 0}

    predicted = named(operator.run("--check").expect_success())
    operator.migrate().expect_success()
    with app.channel() as channel:
        channel.confirm_delivery()
        for name in queues:
            channel.basic_publish("", name, b"", BasicProperties(expiration="1"))
    wait_for(lambda: predicted <= dropping(), "the named queues to drop their dead letters", 60)
    assert dropping() == predicted, f"--check missed {dropping() - predicted}"
    assert predicted != set(queues), "no queue kept its dead letter"


CASES = {
    "check-only-reads": check_only_reads,
    "accept-difference": accept_difference,
    "max-queues": max_queues,
    "max-connections": max_connections,
    "malformed-uri": malformed_uri,
    "boot-definitions": boot_definitions,
    "dead-letter-precedence": dead_letter_precedence,
    "unseen-expiry": unseen_expiry,
}
