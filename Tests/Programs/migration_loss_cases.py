"""Situations in which a migration can lose confirmed messages and still report success."""

import contextlib
import os
import subprocess
from functools import partial
from pathlib import Path

from local_cluster import wait_for
from migration_application import DEAD_LETTER_EXCHANGE
from migration_clients import Fate, Flow
from migration_clusters import USER
from migration_operator import BLUE_GREEN, IN_PLACE, PROGRAMS, SHORT_TIMEOUT, SOURCE
from single_node import LOOPBACK

QUORUM = {"x-queue-type": "quorum", "x-delivery-limit": 5}
LIMITED = {"x-max-length": 100, "x-overflow": "reject-publish"}


def stripped_policy(operator):
    """A queue that stays classic keeps the dead-letter exchange of its mirroring policy."""
    app = operator.begin(IN_PLACE)
    app.add_dead_letter_queue()
    app.add_queue("urgent", {"x-max-priority": 5})
    app.set_policy("work", "^urgent$", {"dead-letter-exchange": DEAD_LETTER_EXCHANGE})
    operator.export()
    operator.migrate().expect_success()
    app.send(Flow("urgent", fates=(Fate.REJECT,)), 50)
    app.expect_no_loss()


def begin_blue_green(operator, arguments):
    app = operator.begin(BLUE_GREEN)
    app.add_queue("orders", arguments)
    # Gives the script a queue to convert even if the other is a quorum queue.
    app.add_queue("audit")
    operator.export()
    return app


def delivery_limit_user_id(operator):
    """The way back moves messages whose user_id is not the user of OLD_URI."""
    app = begin_blue_green(operator, {})
    operator.migrate().expect_success()
    app.send(Flow("orders", properties={"user_id": USER}), 200)
    run = operator.run("--back")
    if run.status == 0:
        app.expect_no_loss()
    else:
        app.expect_no_loss(*operator.clusters())
        run.expect_stop("orders")


def overfill(operator, destination, *words):
    """Runs the script into a full queue. If it stops, makes room and runs it again."""
    run = operator.run(*words, timeout=SHORT_TIMEOUT)
    if run.status != 0:
        run.expect_stop("waiting: .*orders")
        operator.app.drain(destination)
        operator.run(*words).expect_success()
    operator.app.expect_no_loss()


def delivery_limit_full_queue(operator):
    """The source has a delivery limit as an argument, and the destination fills up."""
    app = begin_blue_green(operator, QUORUM | LIMITED)
    app.send(Flow("orders"), 80)
    operator.run("--until", "carry").expect_success()
    wait_for(lambda: operator.old.depths(app.vhost)["orders"] <= 20, "the backlog to move")
    app.send(Flow("orders"), 80)
    overfill(operator, operator.new)


def delivery_limit_full_queue_back(operator):
    """The source has the default delivery limit of RabbitMQ 4, and the old queue fills up."""
    app = begin_blue_green(operator, LIMITED)
    operator.migrate().expect_success()
    app.send(Flow("orders"), 80)
    operator.at("stop-consumers new", lambda: app.send(Flow("orders"), 80))
    overfill(operator, operator.old, "--back")


def delivery_limit_large_message(operator):
    """The first message exceeds the new cluster's max_message_size."""
    app = begin_blue_green(operator, QUORUM)
    app.send(Flow("orders", size=17 << 20), 1)
    app.send(Flow("orders"), 150)
    run = operator.migrate()
    if run.status != 0:
        run.expect_stop("orders")
        operator.run("--back").expect_success()
    app.expect_no_loss()


def migrate_with_stale_export(operator, changed):
    run = operator.migrate()
    if run.status != 0:
        run.expect_stop(changed)
        operator.run("--back").expect_success()
        operator.export()
        operator.migrate().expect_success()
    operator.app.expect_no_loss()
    run.expect_stop(changed)


def raised_limit(operator):
    """A policy's length limit is raised after the export."""
    app = operator.begin(IN_PLACE)
    app.add_queue("orders")
    app.set_policy("capped", "^orders$", {"max-length": 100})
    operator.export()
    app.set_policy("capped", "^orders$", {"max-length": 100_000})
    app.send(Flow("orders"), 300)
    migrate_with_stale_export(operator, "capped")
    operator.expect_types({"orders": "quorum"})


def late_queue(operator):
    """A queue appears in the old cluster after the new one has imported the definitions."""
    app = begin_blue_green(operator, {})

    def create():
        app.add_queue("refunds")
        app.send(Flow("refunds"), 100)

    operator.at("step carry", create)
    migrate_with_stale_export(operator, "refunds")


def unsynchronised_mirrors(operator):
    """A rolling upgrade from 3.12 restarts mirrors that do not synchronise by themselves."""
    app = operator.begin(IN_PLACE, size=3, source="3.12.13", target=SOURCE)
    manual = {"ha-mode": "all", "ha-promote-on-shutdown": "always"}
    app.set_policy("ha", ".*", {}, mirroring=manual)
    app.add_queue("orders")
    app.send(Flow("orders"), 500)
    operator.export()
    operator.run().expect_success()
    app.expect_no_loss()


def migration_exchange(operator):
    """The user has an exchange with the prefix of the script's own objects."""
    app = operator.begin(IN_PLACE)
    app.add_exchange("migration.events")
    app.add_queue("orders", exchange="migration.events")
    operator.export()
    send = partial(app.send, Flow("orders", "migration.events"), 50)
    operator.at("step consume-1", send)
    operator.migrate().expect_success()
    send()
    app.expect_no_loss()
    operator.expect_types({"orders": "quorum"})


def republish(route, operator):
    """A consumer republishes moved messages to the exchange that their delivery names."""
    app = operator.begin(route)
    app.add_queue("orders")
    app.send(Flow("orders", fates=(Fate.REPUBLISH,)), 25)
    app.send(Flow("orders", exchange="", fates=(Fate.REPUBLISH,)), 25)
    operator.export()
    operator.migrate().expect_success()
    app.expect_no_loss()


def late_consumer(route, operator):
    """The hook returns long before the consumer of a small drop-head queue runs again."""
    app = operator.begin(route)
    app.add_queue("orders", {"x-max-length": 20})
    app.start_consumer("orders")
    app.await_clients()
    operator.export()
    operator.at("pause-clients" if route == IN_PLACE else "stop-consumers", app.stop)
    run = operator.migrate(timeout=SHORT_TIMEOUT)
    app.send(Flow("orders"), 60)
    app.start_consumer("orders")
    operator.migrate().expect_success()
    app.expect_no_loss()
    run.expect_stop("orders.*consumers")


def celery(route, operator):
    """Celery retries 50 moved tasks. A later task shows that the worker has got past them."""
    assert "CELERY_VENV" in os.environ, "set CELERY_VENV to a virtual environment with Celery 5.5"
    python = Path(os.environ["CELERY_VENV"], "bin/python").absolute()
    tasks = Path(os.environ.get("CELERY_TASKS", PROGRAMS / "migration_tasks.py")).resolve()
    app = operator.begin(route)
    done = operator.directory / "done"
    done.touch()

    def start(*words, **variables):
        port = app.clusters["publishers"].nodes[0].amqp_port
        variables["AMQP_URL"] = f"amqp://{USER}:{USER}@{LOOPBACK}:{port}/{app.vhost}"
        variables["DONE"] = done
        with (operator.directory / "celery.log").open("ab") as log:
            process = subprocess.Popen(
                [python, "-B", *words], cwd=tasks.parent, env=variables, stdout=log, stderr=log
            )
        operator.callback(process.wait)
        operator.callback(process.kill)
        return process

    def finished():
        return set(done.read_text().split())

    assert start(tasks, "0", "50").wait(300) == 0, "Celery cannot enqueue"
    operator.export()
    operator.migrate().expect_success()
    assert start(tasks, "50", "51", QUORUM="1").wait(300) == 0, "Celery cannot enqueue any more"
    alone = ["--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"]
    start("-m", "celery", "-A", tasks.stem, "worker", *alone, QUORUM="1")
    wait_for(lambda: "50" in finished(), "a task that was not moved", 300)
    with contextlib.suppress(AssertionError):
        wait_for(lambda: len(finished()) == 51, "the moved tasks", 10)
    assert len(finished()) == 51, f"{len(finished()) - 1} of 50 moved tasks finished"


CASES = {
    "stripped-policy": stripped_policy,
    "raised-limit": raised_limit,
    "migration-exchange": migration_exchange,
    "delivery-limit-user-id": delivery_limit_user_id,
    "delivery-limit-full-queue": delivery_limit_full_queue,
    "delivery-limit-full-queue-back": delivery_limit_full_queue_back,
    "delivery-limit-large-message": delivery_limit_large_message,
    "late-queue": late_queue,
    "republish-in-place": partial(republish, IN_PLACE),
    "republish-blue-green": partial(republish, BLUE_GREEN),
    "late-consumer-in-place": partial(late_consumer, IN_PLACE),
    "late-consumer-blue-green": partial(late_consumer, BLUE_GREEN),
    "celery-in-place": partial(celery, IN_PLACE),
    "celery-blue-green": partial(celery, BLUE_GREEN),
    "unsynchronised-mirrors": unsynchronised_mirrors,
}
