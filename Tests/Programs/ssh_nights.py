"""Nights over SSH that meet accidents.

    ssh_nights.py STOAT CASE
    ssh_nights.py STOAT generated SEED embedded|rabbitmq|planted
"""

import json
import random
import re
import shutil
import sys
import time

from ssh_lab import (
    ADDRESSES,
    HOME,
    HOSTS,
    USER_ID,
    Lab,
    enter_namespaces,
    finish,
    wait_for,
)

CRASH = """
name: short
summary: Kill a node and start it.
tail: {tail}
steps:
  - {{at: 3s, fault: kill, target: n1}}
  - {{after: 2s, fault: start, target: n1}}
"""
PARTITION = """
name: short
summary: Isolate the leader.
net-tick: 2s
tail: 3s
steps:
  - {at: 1s, fault: isolate, target: leader}
  - {after: 6s, fault: heal}
"""
EMBEDDED = "system: embedded, queue-types: [mirrored, quorum]"
PLANTED = "system: embedded, queue-types: quorum, plant-bug: M1"
NIGHT = "stoat nightly night.yaml --store nights -q"
COMPARE = (
    "stoat compare --hosts hosts.yaml --system embedded --queue-types quorum --scenario short.yaml"
    " --no-control --rate 20 -q"
)


def describe(system=EMBEDDED, tail="4s", seeds=1):
    (HOME / "short.yaml").write_text(PARTITION if system == PLANTED else CRASH.format(tail=tail))
    options = f"{system}, hosts: hosts.yaml, scenario: short.yaml, no-control: true, rate: 20"
    (HOME / "night.yaml").write_text(f"budget: 15m\nseeds: {seeds}\noptions: {{{options}}}\n")


def summary():
    return json.loads((HOME / "nights/latest/summary.json").read_text())


def await_load():
    wait_for(lambda: any(HOME.glob("**/*-short-*/history.stoat")), "the load")


def await_error(text):
    records = HOME / "nights/latest/records"
    wait_for(lambda: any(text in file.read_text() for file in records.glob("*.json")), text)


def assert_tested():
    """Every planned run has a verdict, and its own results show faults and confirmed messages."""
    night = summary()
    assert night["canary"] == "detected"
    runs = [run for run in night["runs"] if run["purpose"] != "canary"]
    assert runs
    for run in runs:
        results = json.loads((HOME / "nights" / run["directory"] / "results.json").read_text())["run"]
        assert results["verdict"] == "valid"
        assert sum(fault["stage"] == "proved" for fault in results["faults"]) == 2
        for queue in results["queues"]:
            assert any(m["name"] == "confirmed" and m["count"] > 50 for m in queue["measures"])
    assert not night["findings"]


def doctor(lab):
    command = "stoat doctor --hosts hosts.yaml --system embedded"
    lab.run(command)
    assert "hosts mq1, mq2, mq3: --cuts nft needs" in lab.run(command + " --cuts nft", 69)
    lab.on(
        "mq2",
        "nft 'add table ip wall; add chain ip wall in { type filter hook input priority 0; };"
        " add rule ip wall in tcp dport { 12000-12447, 12512-28319 } drop'",
    )
    lab.run(command + " --net-octet 7")
    assert lab.run(command + " --net-octet 8", 69).count("open ports 12512 to 12575") == 1
    lab.fill_disk("mq1", True)
    assert "host mq1: the disk is full" in lab.run(command + " --net-octet 7", 69)


def unreachable(lab):
    describe(tail="8s")
    night = lab.start(NIGHT)
    await_load()
    time.sleep(7)
    lab.route_to_controller("mq2", False)
    time.sleep(50)
    lab.route_to_controller("mq2", True)
    assert "lost contact with host mq2" in finish(night)
    assert_tested()
    lab.assert_clean()


def firewall(lab):
    """A rule rejects the other hosts' connections to mq2, while SSH keeps working."""
    describe(tail="20s")
    night = lab.start(NIGHT)
    await_load()
    time.sleep(7)
    peers = f"{ADDRESSES['mq1']}, {ADDRESSES['mq3']}"
    rule = f"ip saddr {{ {peers} }} ip protocol tcp reject with tcp reset"
    chain = f"chain input {{ type filter hook input priority 0; {rule}; }}"
    lab.on("mq2", f"echo 'table ip site {{ {chain}; }}' | nft -f -")
    time.sleep(12)
    lab.on("mq2", "nft delete table ip site")
    assert "the network failed at host mq2" in finish(night)
    assert_tested()
    lab.assert_clean()


def reboot(lab):
    describe()
    night = lab.start(NIGHT)
    await_load()
    lab.power_off("mq2")
    time.sleep(5)
    lab.boot("mq2")
    assert "host mq2" in finish(night)
    assert_tested()
    lab.assert_clean()


def sshd(lab):
    describe()
    lab.run(COMPARE + " --keep-remote")
    assert "nothing to undo" in lab.run("stoat heal")
    kept = lab.run_directories("mq2")
    assert kept
    night = lab.start(NIGHT + " --budget 60s")
    wait_for(lambda: any(HOME.glob("nights/**/*-short-*/history.stoat")), "the load")
    lab.kill_sshd("mq2")
    output = finish(night, 2)
    assert "The test could not run" in output and "host mq2" in output
    assert not summary()["findings"]
    assert len(lab.run_directories("mq2")) == 2
    assert lab.leftovers("mq1") == kept, lab.leftovers("mq1")
    assert "host mq2: no connection" in lab.run("stoat heal --hosts hosts.yaml", 69)
    assert not lab.leftovers("mq1")
    lab.start_sshd("mq2")
    lab.run(NIGHT)
    assert_tested()
    assert lab.leftovers("mq2") == kept


def late(lab):
    describe(seeds=2)
    lab.kill_sshd("mq2")
    night = lab.start(NIGHT)
    await_error("host mq2")
    time.sleep(20)
    lab.start_sshd("mq2")
    await_load()
    # Someone who keeps asking for the hosts does not get them between two runs.
    while len(list(HOME.glob("nights/latest/runs/*-short-*"))) < 2:
        assert lab.run(COMPARE, 64).count("another run is using") == 1
    assert "host mq2" in finish(night)
    assert_tested()
    lab.assert_clean()


def full_disk(lab):
    describe(tail="10m")
    run = lab.start(COMPARE)
    await_load()
    lab.fill_disk("mq3", True)
    output = finish(run, 2)
    assert "The test could not run: the disk was full on host mq3." in output
    lab.assert_clean()
    lab.run("stoat verify runs/latest")
    assert "host mq3" in lab.run("stoat check runs/latest/history.stoat", 2)


def meddling(lab):
    """The node of mq2 is killed, loses its files, or freezes with all the user's processes."""
    processes = f"$(ps -u {USER_ID} -o pid=)"
    node = f"$(ps -u {USER_ID} -o pid= -o args= | awk '/node[.]json/ {{print $1}}')"
    for accident in [
        f"kill -KILL {node}",
        f"kill -TERM {node}",
        "rm -r /var/tmp/stoat-*/stoat-*/network",
        f"kill -STOP {processes}; sleep 7; kill -CONT {processes}",
    ]:
        describe()
        shutil.rmtree(HOME / "runs", ignore_errors=True)
        run = lab.start(COMPARE)
        await_load()
        time.sleep(1)
        lab.on("mq2", accident)
        assert re.search("The test could not run: .* host mq2", finish(run, 2))


def generated(lab, seed, system):
    """Seven consecutive seeds have each accident once; host, moment and length are drawn."""
    rng = random.Random(seed)
    describe({"embedded": EMBEDDED, "planted": PLANTED, "rabbitmq": "system: rabbitmq"}[system])
    host, length = rng.choice(HOSTS), rng.choice([2, 8, 20, 45])
    others = []
    cut = rng.choice([lab.plug, lab.route_to_controller])
    accidents = {
        "sshd": (lambda: lab.kill_sshd(host), lambda: lab.start_sshd(host)),
        "jump": (lambda: lab.power_off("jump"), lambda: lab.boot("jump")),
        "reboot": (lambda: lab.power_off(host), lambda: lab.boot(host)),
        "unreachable": (lambda: cut(host, False), lambda: cut(host, True)),
        "disk": (lambda: lab.fill_disk(host, True), lambda: lab.fill_disk(host, False)),
        "controller": (lambda: night.kill(), lambda: None),
        "busy": (lambda: others.append(lab.start(COMPARE)), lambda: others[0].communicate()),
    }
    # The file that appears at a moment, and the longest delay after it.
    moments = {
        "start": ("*-canary-*/history.stoat", 8),
        "boot": ("*-short-*/spec.json", 10 if system == "rabbitmq" else 1),
        "faults": ("*-short-*/history.stoat", 5),
        "drain": ("*-short-*/history.stoat", 20 if system == "rabbitmq" else 11),
        "report": ("*-short-*/environment.json", 0.3),
    }
    accident, moment = list(accidents)[int(seed) % len(accidents)], rng.choice(list(moments))
    pattern, delay = moments[moment]
    print(f"{system} {seed}: {accident} at {moment}, {host}, {length} s", flush=True)
    night = lab.start(NIGHT)
    wait_for(lambda: any(HOME.glob("nights/latest/runs/" + pattern)), moment)
    time.sleep(rng.uniform(delay * 0.6 if moment == "drain" else 0, delay))
    begin, end = accidents[accident]
    begin()
    time.sleep(length if accident not in ("controller", "busy") else 1)
    end()
    if accident == "controller":
        night.communicate()
        night = lab.start(NIGHT + rng.choice(["", " --new"]))
    for started in [lambda: night, lambda: lab.start(NIGHT)]:
        finish(started(), 1 if system == "planted" else 0)
        if system == "planted":
            seen = [found["guarantee"] for found in summary()["findings"] if found["seen_tonight"]]
            assert "at-least-once" in seen
        else:
            assert_tested()
    lab.assert_clean()


if __name__ == "__main__":
    enter_namespaces()
    cases = [doctor, unreachable, firewall, reboot, sshd, late, full_disk, meddling, generated]
    {case.__name__: case for case in cases}[sys.argv[2]](Lab(sys.argv[1]), *sys.argv[3:])
    print("ok:", sys.argv[2])
