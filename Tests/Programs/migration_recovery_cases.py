"""Situations in which a migration can leave a cluster half changed."""

import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pika
from local_cluster import wait_for
from migration_application import DEAD_LETTER_EXCHANGE
from migration_clients import DEAD_LETTERS, EXCHANGE, Fate, Flow
from migration_clusters import erlang
from migration_operator import IN_PLACE, PROGRAMS, SHORT_TIMEOUT

MAX_DUPLICATES = 5


def begin(operator, queues=("orders",)):
    app = operator.begin(IN_PLACE)
    for queue in queues:
        app.add_queue(queue)
        app.send(Flow(queue), 50)
    operator.export()
    return app


def finish(operator, queues=("orders",), **options):
    operator.migrate(**options).expect_success()
    operator.expect_types(dict.fromkeys(queues, "quorum"))
    operator.app.expect_no_loss()


def undo(operator, **options):
    operator.run("--back", **options).expect_success()
    operator.expect_types({"orders": "classic"})
    operator.app.expect_no_loss()


def back_from_elsewhere(operator):
    begin(operator)
    operator.run("--until", "replace-1").expect_success()
    undo(operator, elsewhere=True)


def resume_from_elsewhere(operator):
    begin(operator)
    operator.at("step replace-1", lambda: operator.signal(signal.SIGKILL))
    run = operator.migrate()
    assert run.status == -signal.SIGKILL, f"it ended before the kill, with {run}"
    finish(operator, elsewhere=True)


def second_operator(operator):
    begin(operator)
    second = []
    operator.at("step empty-1", lambda: second.append(operator.migrate(elsewhere=True)))
    finish(operator)
    second[0].expect_stop("another migrate.sh")


def stray_message(operator):
    """A message reaches the last queue of a batch by name, after that queue was emptied."""
    queues = ("audit", "billing", "orders")
    app = begin(operator, queues)
    operator.at("step replace-1", lambda: app.send(Flow("orders", exchange=""), 1))
    run = operator.migrate()
    deleted = sorted(set(queues) - operator.old.types(app.vhost).keys())
    assert not deleted, f"it left {deleted} deleted, with {run}"
    if run.status != 0:
        run.expect_stop("orders")
    finish(operator, queues)


def unroutable_dead_letter(operator):
    """Messages expire in a holding queue, and no binding matches their dead letters."""
    app = operator.begin(IN_PLACE)
    app.add_dead_letter_queue("direct")
    app.add_queue("orders", {"x-dead-letter-exchange": DEAD_LETTER_EXCHANGE})
    app.send(Flow("orders"), 50)
    operator.export()

    def expire():
        properties = pika.BasicProperties(delivery_mode=2, expiration="200", type=Fate.ACK)
        with app.channel() as channel:
            channel.confirm_delivery()
            for _ in range(20):
                channel.basic_publish(EXCHANGE, "orders", b"-1", properties)
        time.sleep(2)

    operator.at("step consume-1", expire)
    finish(operator, ("orders", DEAD_LETTERS), timeout=2 * SHORT_TIMEOUT)


def begin_with_binding_consumer(operator):
    app = begin(operator)
    app.start_consumer("orders", arguments={}, binds=True, delay=0)

    def publish():
        time.sleep(1)
        app.send(Flow("orders"), 100)

    operator.at("resume-consumers", publish)
    return app


def binding_consumer(operator):
    """A consumer binds its queue while the bindings lead to the holding queue."""
    app = begin_with_binding_consumer(operator)
    finish(operator)
    duplicates = app.ledger.duplicates()
    assert duplicates <= MAX_DUPLICATES, f"{duplicates} duplicates of 100 messages"


def binding_consumer_back(operator):
    begin_with_binding_consumer(operator)
    operator.run("--until", "consume-1").expect_success()
    undo(operator)


def alarm(operator):
    """A disk alarm begins while the backlog moves."""
    app = begin(operator)
    with ThreadPoolExecutor(10) as threads:
        list(threads.map(app.send, [Flow("orders")] * 10, [400] * 10))
    operator.run("--until", "divert-1").expect_success()
    with ThreadPoolExecutor() as threads:
        run = threads.submit(operator.migrate, timeout=SHORT_TIMEOUT)
        wait_for(lambda: operator.old.depths(app.vhost)["migration.backlog.orders"], "the transfer")
        operator.old.set_disk_alarm(True)
    run.result().expect_stop("waiting: .*(orders.*alarm|alarm.*orders)")
    operator.old.set_disk_alarm(False)
    finish(operator)


def ctrl_c(operator):
    """Ctrl-C comes while new messages flow through the holding queue."""
    app = begin(operator)
    app.start_publisher(Flow("orders"))
    operator.at("step publish-1", lambda: operator.signal(signal.SIGINT))
    run = operator.migrate()
    assert run.status != 0, "it ignored Ctrl-C"
    finish(operator)
    assert run.says("keep running"), f"it did not say that transfers keep running; {run}"


def stored_progress(operator):
    """Progress of format 1 is read, as if these nodes had written it, and outranks an older one."""
    begin(operator)
    value = (PROGRAMS.parent / "Fixtures/migration-1/progress.txt").read_text().strip()
    procedure = re.search(r"\nprocedure=(\w+)", (operator.procedure / "migrate.sh").read_text())[1]
    code = f"""
        "1:" ++ Text = "{value}",
        Stored = binary_to_term(base64:decode(Text)),
        Own = Stored#{{members := [node()], procedure := <<"{procedure}">>}},
        [rabbit_runtime_parameters:set_global(
             Name, <<"1:", (base64:encode(term_to_binary(Record)))/binary>>, <<>>)
         || {{Name, Record}} <- [{{'migration.progress.10', Own}},
                                 {{'migration.progress.9', Own#{{position := <<>>}}}}]]."""
    erlang(operator.old.nodes[0], code)
    run = operator.run("--list").expect_success()
    assert run.says("done +empty-1") and run.says("to-do +replace-1"), run.output
    run = operator.run("--until", "check").expect_success()
    assert run.says("proof: orders in .*: 50 to a holding queue .counted at both ends"), run.output


CASES = {
    "stored-progress": stored_progress,
    "back-from-elsewhere": back_from_elsewhere,
    "resume-from-elsewhere": resume_from_elsewhere,
    "second-operator": second_operator,
    "stray-message": stray_message,
    "unroutable-dead-letter": unroutable_dead_letter,
    "binding-consumer": binding_consumer,
    "binding-consumer-back": binding_consumer_back,
    "alarm": alarm,
    "ctrl-c": ctrl_c,
}
