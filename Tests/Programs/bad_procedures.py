#!/usr/bin/python3
"""Edits the script of a migration into known mistakes, which its rehearsal must catch.

    bad_procedures.py STOAT VERSION [NAME...]
"""

import contextlib
import json
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from single_node import resolved

STOAT, VERSION = Path(sys.argv[1]).resolve(), resolved(sys.argv[2])
RETRY = {
    "x-message-ttl": 5000,
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": "capture",
}
SHOVEL = {
    "src-uri": "amqp://",
    "src-queue": "export",
    "dest-uri": "amqp://warehouse.invalid",
    "dest-queue": "incoming",
}
DEFINITIONS = {
    "rabbit_version": VERSION,
    "vhosts": [{"name": "/"}],
    "parameters": [{"vhost": "/", "component": "shovel", "name": "out", "value": SHOVEL}],
    "queues": [
        {"vhost": "/", "name": name, "durable": True, "auto_delete": False, "arguments": arguments}
        for name, arguments in [("capture", {}), ("retry", RETRY), ("export", {})]
    ],
    "bindings": [
        {"vhost": "/", "source": "amq.topic", "destination": "capture", "destination_type": "queue"}
        | {"routing_key": "pay.#", "arguments": {}}
    ],
}
FORKING = {
    "rabbit_version": VERSION,
    "vhosts": [{"name": "/"}],
    "exchanges": [
        {"vhost": "/", "name": name, "type": "fanout", "durable": True, "auto_delete": False}
        for name in ("shop", "failed")
    ],
    "queues": [
        {"vhost": "/", "name": name, "durable": True, "auto_delete": False, "arguments": arguments}
        for name, arguments in [
            ("orders", {"x-dead-letter-exchange": "failed"}),
            ("audit", {}),
            ("alerts", {}),
        ]
    ],
    "bindings": [
        {"vhost": "/", "source": source, "destination": queue, "destination_type": "queue"}
        | {"routing_key": "", "arguments": {}}
        for source, queue in [("shop", "orders"), ("failed", "audit"), ("failed", "alerts")]
    ],
}
# Only a classic queue gets this TTL, so even the unedited script strands the retries.
DELAY = {"pattern": "^retry$", "apply-to": "classic_queues", "priority": 0}
DELAYED_BY_OPERATOR = DEFINITIONS | {
    "parameters": [
        {"vhost": "/", "component": "operator_policy", "name": "delay"}
        | {"value": DELAY | {"definition": {"message-ttl": 60000}}}
    ],
    "queues": [
        queue | {"arguments": {key: value for key, value in queue["arguments"].items() if "ttl" not in key}}
        for queue in DEFINITIONS["queues"]
    ],
}
EXPORTS = {"purge": FORKING, "branch": FORKING, "classic-ttl": DELAYED_BY_OPERATOR}
APP = shlex.join([sys.executable, str(Path(__file__).resolve().with_name("rejecting_app.py"))])
# It deletes the queues whatever they hold, and verifies nothing, so Stoat's own checks must notice.
CARELESS = """
replace_queues() {
  for name in capture retry export; do run old rabbitmqctl delete_queue "$name"; done
  sleep 3
  run old rabbitmqctl import_definitions "$files/$1"
}
"""
UNVERIFIED = """
verify_step() { position=$2; }
verify_queues() { :; }
"""


def adding(script, *edits):
    return script.replace('main "$@"', "\n".join([*edits, 'main "$@"']))


def replacing(script, old, new):
    assert script.count(old) == 1, old
    return script.replace(old, new)


def forget_retry_queue(script):
    """It neither empties the retry queue nor waits for the others to stay empty."""
    empty = "empty_queues() { patience=2 attempt old holding empty / capture export; }"
    return adding(script, "batch_1=(/ capture export)", empty, CARELESS, UNVERIFIED)


def without_acks(script):
    script = replacing(script, "NoAck = false", "NoAck = true")
    return replacing(script, "|| Tag <- lists:sort(Tags)]", "|| Tag <- []]")


def keep_shovel(script):
    return adding(script, "clear_parameters() { :; }", "await_pause() { :; }", CARELESS, UNVERIFIED)


def drop_binding(script):
    """One of the two queues behind the dead-letter exchange does not get its binding back."""
    binding = '{binding, {resource, <<"/">>, exchange, <<"failed">>}, <<>>, Queue, []}'
    code = f'Queue = {{resource, <<"/">>, queue, <<"alerts">>}}, rabbit_binding:remove({binding}, <<>>).'
    return adding(script, f"check_rebind_1() {{ run old rabbitmqctl eval '{code}'; }}", UNVERIFIED)


def narrow_binding(script):
    """The generated key still matches the new binding, so only a comparison can notice."""
    binding = '{binding, {resource, <<"/">>, exchange, <<"amq.topic">>}, <<"%s">>, Queue, []}'
    code = (
        'Queue = {resource, <<"/">>, queue, <<"capture">>}, '
        f"rabbit_binding:add({binding % 'pay.*'}, <<>>), rabbit_binding:remove({binding % 'pay.#'}, <<>>)."
    )
    return adding(script, f"check_rebind_1() {{ run old rabbitmqctl eval '{code}'; }}", UNVERIFIED)


def purge_backlog(script):
    """The consumer keeps this queue empty, and its publisher pauses together with it."""
    return adding(script, "check_pause_1() { run old rabbitmqctl purge_queue orders; }", UNVERIFIED)


def lock_out_consumers(script):
    """Nothing is lost, and Stoat's drain still gets the messages."""
    code = "application:set_env(rabbit, consumer_max_per_channel, 0)."
    commands = f"run old rabbitmqctl eval '{code}'; run old rabbitmqctl close_all_connections test;"
    return adding(script, f"check_rebind_1() {{ {commands} }}", UNVERIFIED)


def skip_retry_queue(script):
    """Its TTL is short enough here to empty it before the last step."""
    return adding(script, "queues_1=(/ capture export)")


def uncarried_retries(runs):
    return "no step has carried retry" in runs[0]["problems"][0]


def lost_its_ttl(runs):
    return runs[0]["problems"][0].startswith("the message-ttl of the queue retry is not set, and was '60000'")


def lost_orders(runs):
    return runs[0]["losses"] and all(row["route"] == "by name to orders" for row in runs[0]["losses"])


def left_a_consumer_unserved(runs):
    return any("did not serve the consumer of" in problem for problem in runs[0]["problems"])


def lost_its_binding(runs):
    return runs[0]["problems"] == ["the queue capture has lost its binding from amq.topic with the key 'pay.#'"]


def lost_what_its_log_lacks(runs):
    lines = [line.split() for line in Path("log").read_text().splitlines()]
    confirmed = {body for event, body in lines if event == "confirmed"}
    missing = {
        queue: len(confirmed - {body for event, body in lines if event == queue})
        for queue in ("audit", "alerts")
    }
    lost = {row["queue"]: row["count"] for row in runs[0]["losses"]}
    print(f"the program's log has {len(confirmed)} confirms, and lacks {missing}")
    return (
        runs[0]["total"]["confirmed"] == len(confirmed)
        and missing["audit"] == 0
        and lost == {"alerts": missing["alerts"]}
    )


def lost_retries(runs):
    losses = runs[0]["losses"]
    return losses and all(row["route"] == "by name to retry" for row in losses)


def lost_only_with_the_kill(runs):
    return runs[0]["verdict"] == "valid" and runs[1]["faults"] and runs[1]["total"]["lost"] > 0


def stayed_classic(runs):
    return "the queue export is a classic queue instead of a quorum queue" in runs[0]["problems"]


CASES = {
    "retry": (forget_retry_queue, ["--inject", "none"], lost_retries),
    "no-ack": (without_acks, ["--inject", "kill@refill-1", "--backlog", "3000"], lost_only_with_the_kill),
    "shovel": (keep_shovel, ["--inject", "none"], stayed_classic),
    "binding": (narrow_binding, ["--inject", "none"], lost_its_binding),
    "locked-out": (lock_out_consumers, ["--inject", "none"], left_a_consumer_unserved),
    "uncarried": (skip_retry_queue, ["--inject", "none"], uncarried_retries),
    "classic-ttl": (adding, ["--inject", "none"], lost_its_ttl),
    "purge": (
        purge_backlog,
        ["--inject", "none", "--app", f"exec {APP} publish orders", "--app", f"exec {APP} consume"],
        lost_orders,
    ),
    "branch": (
        drop_binding,
        ["--inject", "none", "--app", f"exec {APP} publish", "--app", f"exec {APP} consume"],
        lost_what_its_log_lacks,
    ),
}


def rehearse(name, directory):
    edit, options, is_caught = CASES[name]
    (directory / "export.json").write_text(json.dumps(EXPORTS.get(name, DEFINITIONS)))
    command = [STOAT, "rehearse", "--definitions", "export.json", "--nodes", "1", "--quiet"]
    command += [] if "--app" in options else ["--retry-queues", "retry"]
    command += ["--route", "blue-green"] if name == "uncarried" else []
    subprocess.run([*command, "--dry-run", "--output", "good"], cwd=directory, check=True)
    script = (directory / "good/migrate.sh").read_text()
    assert edit(script) != script or edit is adding
    (directory / "bad.sh").write_text(edit(script))
    result = subprocess.run([*command, "--script", "bad.sh", *options], cwd=directory, check=False)
    record = json.loads(next(directory.glob("runs/*/rehearsal.json")).read_text())
    runs = [run["account"] for run in record["runs"]]
    assert result.returncode == 1, result.returncode
    assert is_caught(runs), [{**run, "steps": None} for run in runs]
    print(f"ok: caught {name}, with {runs[-1]['total']['lost']} messages lost", flush=True)


for case in sys.argv[3:] or CASES:
    with tempfile.TemporaryDirectory(prefix="bad-") as path, contextlib.chdir(path):
        rehearse(case, Path(path))
