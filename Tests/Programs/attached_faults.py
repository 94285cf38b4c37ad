#!/usr/bin/env python3
"""Tests --faults on the cluster of staging_cluster.py.

    attached_faults.py STOAT short|full|CHECK,... [INSTALLATION [PARTITION_HANDLING]]
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from staging_cluster import NODES, PASSWORD, Cluster, address, api, is_whole, wait_for

STOAT = str(Path(sys.argv[1]).resolve())
RECOUNT = Path(__file__).resolve().parents[2] / "scripts/recount"
ACCESS = ["--attach-file", "brokers", "--attach-ca", "tls.pem", "--ssh-config", "ssh_config"]
CONSENT = ["--disrupt", "staging", "--allow-in-use"]
ROUTES = 'for peer in $STOAT_PEERS; do ip route {} blackhole "$peer"; done'
OWN_PARTITIONS = {"isolate": ROUTES.format("add"), "heal": ROUTES.format("del")}


def stoat(command, *words, faults="faults.yaml", status=0, says=""):
    line = [STOAT, command, *ACCESS, "--faults", faults, *words]
    result = subprocess.run(line, capture_output=True, text=True, timeout=1800, check=False)
    text = result.stdout + result.stderr
    assert result.returncode == status, (line, result.returncode, text)
    assert says in " ".join(text.split()) and PASSWORD not in text, (says, text)
    return text


def scenario(fault, undo, after="1s"):
    target = "" if undo == "heal" else ", target: n1"
    Path("one.yaml").write_text(
        "name: one\nsummary: One fault.\nnet-tick: 6s\ntail: 3s\nsteps:\n"
        f"  - {{at: 2s, fault: {fault}, target: n1}}\n"
        f"  - {{after: {after}, fault: {undo}{target}}}\n"
    )
    return ["--scenario", "one.yaml", "--no-control", "--rate", "60", *CONSENT]


def names(kind):
    return [row["name"] for row in api(f"{kind}?disable_stats=true")]


def add_bystander():
    policy = {"pattern": "^", "apply-to": "queues", "definition": {"max-length": 5}}
    api("policies/%2F/theirs", "PUT", policy)
    api("queues/%2F/orders", "PUT", {"durable": True}, node=1)
    for number in "123":
        message = {"routing_key": "orders", "payload": number, "payload_encoding": "string"}
        message["properties"] = {"delivery_mode": 2}
        assert api("exchanges/%2F/amq.default/publish", "POST", message)["routed"]


def assert_restored(cluster):
    assert all(row["running"] for node in NODES for row in api("nodes", node=node))
    assert (names("queues"), names("policies")) == (["orders"], ["theirs"])
    assert api("queues?disable_stats=true&enable_queue_totals=true")[0]["policy"] == "theirs"
    peek = {"count": 9, "ackmode": "ack_requeue_true", "encoding": "auto"}
    assert [row["payload"] for row in api("queues/%2F/orders/get", "POST", peek)] == list("123")
    for node in NODES:
        assert cluster.on(node, "nft list ruleset") == ""
        assert "blackhole" not in cluster.on(node, "ip route")


def refusals(cluster):
    stoat("compare", status=64, says="confirm with --disrupt")
    stoat("compare", "--disrupt", "production", status=64, says='is called "staging"')
    stoat("compare", *scenario("corrupt-file", "start"), status=64, says="never destroys")
    stoat("compare", "--net-tick", "5s", *CONSENT, status=64, says="the cluster has 6s")
    listing = stoat("compare", "--dry-run", says="net tick 6s")
    assert listing.count("/service KILL") == 3 and "dropped_n1 drop" in listing, listing
    assert not Path("runs").exists()
    stoat("compare", "--disrupt", "staging", status=69, says="not empty (1, such as orders)")
    uri = f"amqp://admin:{PASSWORD}@{address(3)}"
    client = f"import pika, sys; c = pika.BlockingConnection(pika.URLParameters({uri!r})); "
    with subprocess.Popen(["/usr/bin/python3", "-c", client + "sys.stdin.read()"], stdin=-1):
        wait_for("the client", lambda: names("connections"))
        stoat("compare", "--disrupt", "staging", status=69, says="other client connections (1,")
    Path("swapped").write_text("\n".join(reversed(Path("brokers").read_text().split())))
    stoat("compare", "--attach-file", "swapped", *CONSENT, status=65, says="URI 1 leads to")
    assert_restored(cluster)


def losing(cluster, faults="faults.yaml"):
    expect = ["--expect", "mirrored:lost>0 quorum:valid"]
    print(stoat("compare", "-q", "--no-control", *expect, *CONSENT, faults=faults))
    subprocess.run([RECOUNT, "runs/latest"], env=os.environ | {"STOAT": STOAT}, check=True)
    assert_restored(cluster)
    for path in Path("runs/latest/").rglob("*"):
        assert not path.is_file() or PASSWORD.encode() not in path.read_bytes(), path
    stoat("heal", says="nothing to undo")


def losing_by_commands(cluster):
    cluster.write_faults("own.yaml", **OWN_PARTITIONS)
    losing(cluster, "own.yaml")


def overlap(cluster):
    """A heal must not open the link that the next step has just cut."""
    words = scenario("isolate", "heal", "3s")
    with Path("one.yaml").open("a") as steps:
        steps.write("  - {after: 20ms, fault: isolate, target: n2}\n  - {after: 3s, fault: heal}\n")
        steps.write("  - {after: 3s, fault: kill, target: [n1, n2]}\n")
        steps.write("  - {after: 3s, fault: start, target: [n1, n2]}\n")
    stoat("compare", *words, "--queue-types", "quorum", says="all verified")
    assert "| replicas-agree | held" not in Path("runs/latest/report.md").read_text()
    assert_restored(cluster)


def broken(cluster, fault, undo, says, **commands):
    cluster.write_faults("broken.yaml", timeout="2s", identify=None, **commands)
    stoat("compare", *scenario(fault, undo, "3s"), faults="broken.yaml", status=2, says=says)
    lines = Path("runs/latest/faults.jsonl").read_text().splitlines()
    stages = [event["stage"] for event in map(json.loads, lines) if event.get("name") == fault]
    assert stages in (["began", "failed"], ["began", "unproved"]), lines
    assert_restored(cluster)


def idle_kill(cluster):
    broken(cluster, "kill", "start", "the kill command had no effect", kill="true")


def wrong_nodes(cluster):
    listing = f"{cluster.directory}/$STOAT_HOST/service ctl list_queues name"
    cluster.write_faults("broken.yaml", identify=listing)
    stoat("compare", *scenario("kill", "start"), faults="broken.yaml", status=65, says="--local")
    faults = Path("faults.yaml").read_text()
    Path("broken.yaml").write_text(
        faults.replace(f"root@{address(2)}", f"root@{address(1)}").replace(
            '\\"$STOAT_HOST\\"', "$(hostname -I | cut -d' ' -f1)"
        )
    )
    says = f"for rabbit@{address(2)} reaches rabbit@{address(1)}"
    stoat("compare", *scenario("kill", "start"), faults="broken.yaml", status=65, says=says)
    assert_restored(cluster)


def idle_isolate(cluster):
    """With or without proof of identity, a partition that nobody notices is not repeated."""
    log = cluster.directory / "isolated"
    for duration, identity in (("3s", {"identify": None}), ("25s", {})):
        log.write_text("")
        cluster.write_faults("broken.yaml", isolate=f"echo >> {log}", heal="true", **identity)
        words = [*scenario("isolate", "heal", duration), "--seeds", "1..3"]
        stoat("compare", *words, faults="broken.yaml", status=2, says="stopped injecting")
        assert log.read_text() == "\n"
    assert_restored(cluster)


def broken_commands(cluster):
    broken(cluster, "stop", "start", "exit status 3: no unit", stop="echo no unit >&2; exit 3")
    hanging = f"sleep 4; touch {cluster.directory}/late"
    broken(cluster, "kill", "start", "timed out after 2s", kill=hanging)
    assert not Path("late").exists()
    broken(cluster, "pause", "resume", "not verified", pause="true")
    broken(cluster, "isolate", "heal", "not verified", isolate="true", heal="true")


def kill_controller(fault, undo, faults, condition=lambda: not api("nodes")[0]["running"]):
    line = [STOAT, "compare", "-q", *ACCESS, "--faults", faults, *scenario(fault, undo, "20s")]
    with subprocess.Popen(line) as controller:
        try:
            wait_for(fault, condition)
        finally:
            controller.kill()


def heal(cluster, faults="faults.yaml"):
    plain = subprocess.run([STOAT, "heal"], capture_output=True, text=True, check=False)
    assert plain.returncode == 70 and "--faults" in plain.stderr, plain
    print(stoat("heal", faults=faults, says="policies of the run"))
    assert_restored(cluster)


def heal_partition(cluster):
    kill_controller("isolate", "heal", "faults.yaml")
    heal(cluster)


def heal_without_statistics(cluster):
    """On 3.10, a reconnection can crash the statistics agent of a node for good."""
    kill_controller("isolate", "heal", "faults.yaml")
    stop = "supervisor:terminate_child(rabbit_mgmt_agent_sup_sup, rabbit_mgmt_agent_sup)."
    cluster.service(2, f"ctl eval '{stop}'")
    heal(cluster)


def heal_processes(cluster):
    for fault, undo in (("kill", "start"), ("stop", "start"), ("pause", "resume")):
        kill_controller(fault, undo, "faults.yaml")
        heal(cluster)
    # The controller dies while the command has yet to strike.
    service = f"{cluster.directory}/{address(1)}/service"
    cluster.write_faults("slow.yaml", stop=f"touch {service}.began; sleep 8; {service} TERM")
    kill_controller("stop", "start", "slow.yaml", Path(f"{service}.began").exists)
    heal(cluster, "slow.yaml")
    # The command has returned, and the node stops later.
    later = f"setsid sh -c 'sleep 1; touch {service}.sent; sleep 8; {service} TERM' >&- 2>&- &"
    cluster.write_faults("slow.yaml", stop=later)
    kill_controller("stop", "start", "slow.yaml", Path(f"{service}.sent").exists)
    assert "ran the start command" in stoat("heal", faults="slow.yaml")
    assert_restored(cluster)


def interrupt(cluster):
    words = [*ACCESS, "--faults", "faults.yaml", *scenario("pause", "resume", "20s")]
    with subprocess.Popen([STOAT, "compare", "-q", *words]) as controller:
        wait_for("the pause", lambda: not api("nodes")[0]["running"])
        controller.terminate()
    assert controller.returncode == 130
    assert_restored(cluster)


def expiry(cluster):
    cluster.write_faults("own.yaml", **OWN_PARTITIONS)
    kill_controller("isolate", "heal", "own.yaml")
    heal(cluster, "own.yaml")
    for faults in ("faults.yaml", "own.yaml"):
        wait_for("fresh statistics", is_whole)
        kill_controller("isolate", "heal", faults)
        wait_for("the expiry", lambda: "uptime" in api("nodes")[0], 75)
        heal(cluster, faults)


def main():
    short = [refusals, losing, heal_partition]
    full = [*short, idle_kill, wrong_nodes, idle_isolate, losing_by_commands, overlap]
    full += [broken_commands, heal_processes, interrupt, expiry, heal_without_statistics]
    named = [check for check in full if check.__name__ in sys.argv[2].split(",")]
    checks = {"short": short, "full": full}.get(sys.argv[2], named)
    assert checks, __doc__
    directory = tempfile.mkdtemp(prefix="staging-")
    print(f"if a check fails, its files stay in {directory}", flush=True)
    with contextlib.closing(Cluster(directory, *sys.argv[3:])) as cluster:
        cluster.start()
        add_bystander()
        for check in checks:
            began = time.monotonic()
            check(cluster)
            print(f"ok: {check.__name__} ({time.monotonic() - began:.0f} s)", flush=True)
    shutil.rmtree(directory)


main()
