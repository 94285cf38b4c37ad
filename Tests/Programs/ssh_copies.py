"""Stoat copies RabbitMQ to hosts that have only SSH.

ssh_copies.py STOAT CASE [VERSION ...]
"""

import json
import re
import sys
from collections.abc import Callable
from pathlib import Path

from ssh_bare_lab import CACHE, BareLab
from ssh_lab import HOME, HOSTS, ROOT, USER_ID, enter_namespaces, finish, sh, wait_for

# From Debian: its programs have absolute paths to their libraries.
VERSION = "4.0.5"
DOCTOR = "stoat doctor --hosts hosts.yaml"
COMPARE = "stoat compare --hosts hosts.yaml --scenario none --load 3s --queue-types quorum --no-control"
NIGHT = "stoat nightly night.yaml --store nights --new"


def describe_night(*versions: str) -> None:
    options = "hosts: hosts.yaml, scenario: none, load: 3s, queue-types: quorum, no-control: true"
    matrix = f"rabbitmq: [{', '.join(versions)}]"
    (HOME / "night.yaml").write_text(f"budget: 15m\nseeds: 1\noptions: {{{options}}}\nmatrix: {{{matrix}}}\n")


def tested_versions(store: Path) -> list[str]:
    """The version of each run of the last night. Its nodes must have run from a copy."""
    versions = []
    for run in json.loads((store / "latest/summary.json").read_text())["runs"]:
        if run["purpose"] != "canary":
            environment = (store / run["directory"] / "environment.json").read_text()
            versions += re.findall(r"/rabbitmq-copies/([^/]+)-\w+/rabbitmq/sbin/rabbitmq-server", environment)
    return sorted(versions)


def assert_copies_nothing(lab: BareLab, command: str) -> None:
    before = [lab.stamps(host) for host in HOSTS]
    assert all(len(stamps) > 1000 for stamps in before)
    received = bytes_received()
    assert not re.search("cop(ied|ying)|damaged", lab.run(command))
    assert [lab.stamps(host) for host in HOSTS] == before
    # The smallest copy has over 50 MB for each host.
    assert bytes_received() - received < 40e6


def bytes_received() -> int:
    links = [json.loads(sh(f"ip -n {host} -s -j link show eth0"))[0] for host in HOSTS]
    return sum(link["stats64"]["rx"]["bytes"] for link in links)


def stall_transfer(lab: BareLab, host: str) -> None:
    """The host receives 15 MB more over SSH, and then no large packet."""
    rule = "tcp dport 22 meta length > 1000 quota over 15 mbytes drop"
    lab.on(host, f"echo 'table ip stall {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}' | nft -f -")


def await_stall(lab: BareLab, host: str) -> None:
    wait_for(lambda: "used 15 mbytes" in lab.on(host, "nft list table ip stall"), "the transfer to stall")
    wait_for(lambda: lab.stored(host) == [".partial"], "the partial copy")


def nights(lab: BareLab) -> None:
    """A night outlasts a full disk and a lost connection, and the next one copies nothing."""
    lab.install(VERSION)
    describe_night(VERSION)
    assert f"the first run copies RabbitMQ {VERSION}" in lab.run(f"{DOCTOR} --rabbitmq {VERSION}")
    assert not any(lab.stored(host) for host in HOSTS)
    sh(f"mount -o remount,size=110m {ROOT}/mq1/disk")
    stall_transfer(lab, "mq2")
    night = lab.start(NIGHT)
    await_stall(lab, "mq2")
    # The sessions end, and sshd keeps listening.
    lab.on("mq2", f"kill -KILL $(pgrep -u {lab.user_id('mq2')} sshd); nft delete table ip stall")
    records = HOME / "nights/latest/records"
    wait_for(lambda: any("the disk is full" in file.read_text() for file in records.glob("*.json")), "the error")
    stored = [lab.stored(host) for host in HOSTS]
    assert stored == [[], [VERSION], [VERSION]], stored
    sh(f"mount -o remount,size=2g {ROOT}/mq1/disk")
    assert f"copied RabbitMQ {VERSION} to mq1: " in finish(night)
    assert tested_versions(HOME / "nights") == [VERSION]
    assert_copies_nothing(lab, NIGHT)
    assert "the hosts have a copy" in lab.run(f"{DOCTOR} --rabbitmq {VERSION}")
    lab.assert_clean()
    assert lab.run("stoat heal --hosts hosts.yaml --purge").count(f"rabbitmq-copies/{VERSION}-") == 3
    assert not any(any((ROOT / host / "disk").iterdir()) for host in HOSTS)


def refusals(lab: BareLab) -> None:
    """Hosts that cannot take a copy are named, and keep no part of it."""
    lab.install(VERSION)
    lab.on("mq3", "[ ! -e /dev/fuse ] || mount --bind /dev/null /dev/fuse")
    assert re.search(r"suite leaves out \w.* cannot run: .*power-loss", lab.run(DOCTOR))

    sh(f"mount -o remount,size=110m {ROOT}/mq1/disk")
    assert re.search("missing +host mq1: .* the disk is full", lab.run(f"{DOCTOR} --rabbitmq {VERSION}", 69))
    sh(f"mount -o remount,size=2g {ROOT}/mq1/disk")
    # The disk fills up during the transfer.
    stall_transfer(lab, "mq1")
    run = lab.start(f"{COMPARE} --rabbitmq {VERSION}")
    await_stall(lab, "mq1")
    lab.fill_disk("mq1", True)
    lab.on("mq1", "nft delete table ip stall")
    assert re.search("host mq1: could not copy RabbitMQ .* The disk is full", finish(run, 69))
    wait_for(lambda: not lab.stored("mq1"), "the partial copy to go")
    lab.fill_disk("mq1", False)

    # A second controller meets the first one's transfer, and then the first one is killed.
    stall_transfer(lab, "mq1")
    run = lab.start(f"{COMPARE} --rabbitmq {VERSION}")
    await_stall(lab, "mq1")
    assert "another run is using" in lab.run(f"{COMPARE} --rabbitmq {VERSION}", 64)
    run.kill()
    run.communicate()
    lab.on("mq1", "nft delete table ip stall")
    wait_for(lambda: not lab.stored("mq1"), "the partial copy to go")

    # An Erlang that was built for a C library of the future.
    (tree,) = Path("/usr/lib/rabbitmq/lib").glob("rabbitmq_server-*")
    version = tree.name.split("-", 1)[1]
    sh(f"""rm -r {CACHE}/rabbitmq-*; cd {HOME}; tar -cf server.tar -C {tree.parent} {tree.name}
        cp -aL /usr/lib/erlang erlang; chown -R {USER_ID} erlang""")
    (beam,) = HOME.glob("erlang/erts-*/bin/beam.smp")
    beam.write_bytes(re.sub(rb"GLIBC_2\.3\d\0", b"GLIBC_2.99\0", beam.read_bytes()))
    lab.run("stoat rabbitmq install server.tar --erlang erlang")
    before = [lab.stored(host) for host in HOSTS]
    for command in [DOCTOR, COMPARE]:
        output = lab.run(f"{command} --rabbitmq {version}", 69)
        assert re.search(r"hosts mq1, mq2, mq3: .* needs glibc 2\.99 or later, but the host has 2\.", output)
    assert [lab.stored(host) for host in HOSTS] == before

    lab.kill_sshd("mq2")
    lab.start_sshd("mq2", "setarch linux32")
    assert re.search(r"host mq2: the host runs Linux \w+, but .* architecture", lab.run(COMPARE, 69))

    lab.kill_sshd("mq2")
    lab.start_sshd("mq2")
    sh("mount -t tmpfs none /usr/lib/rabbitmq")
    assert f"Choose one of {version} with --rabbitmq" in lab.run(DOCTOR, 69)


def package(lab: BareLab) -> None:
    """Without a version, the hosts get the controller's package. A host's own RabbitMQ stays."""
    terminal = lab.run(f"script -qec '{COMPARE}' /dev/null")
    assert re.search(r"\[[#-]{20}\] \d+ of \d+ MiB", terminal)
    assert "copied RabbitMQ" in terminal
    assert "used the package rabbitmq-server" in (HOME / "runs/latest/results.json").read_text()

    (beam,) = lab.store("mq2").glob("*/erlang/erts-*/bin/beam.smp")
    content = beam.read_bytes()
    beam.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
    untouched = lab.stamps("mq1")
    assert "host mq2: replaced a damaged copy" in lab.run(COMPARE + " -q")
    assert beam.read_bytes() == content and lab.stamps("mq1") == untouched

    (copy,) = lab.store("mq1").glob("[0-9]*")
    own = f"/var/tmp/{copy.relative_to(ROOT / 'mq1/disk')}/rabbitmq"
    hosts = HOME / "hosts.yaml"
    hosts.write_text(hosts.read_text().replace("ssh: mq1", f"ssh: mq1, rabbitmq-home: {own}"))
    (copy / "mine").touch()
    assert_copies_nothing(lab, COMPARE)
    assert "no RabbitMQ in /nowhere" in lab.run(COMPARE + " --rabbitmq-home /nowhere", 69)


def upgrade(lab: BareLab, first: str, second: str) -> None:
    for version in [first, second]:
        lab.install(version)
    options = f"--scenario rolling-upgrade --queue-types quorum --no-control --rabbitmq {first} --upgrade-to {second}"
    lab.run(f"stoat compare --hosts hosts.yaml {options}")
    assert all(lab.stored(host) == sorted([first, second]) for host in HOSTS)


def versions(lab: BareLab, *names: str) -> None:
    for version in names:
        lab.install(version)
        assert f"copied RabbitMQ {version} to mq1, mq2, mq3" in lab.run(f"{COMPARE} --rabbitmq {version}")
        lab.run("stoat heal --hosts hosts.yaml --purge")


def tutorial(lab: BareLab) -> None:
    compared = ["3.13.7", "4.2.5"]
    for version in compared:
        lab.install(version)
    sh("for package in /usr/lib/rabbitmq /usr/lib/erlang; do mount -t tmpfs none $package; done")
    lab.run(f"{ROOT}/checkout/scripts/test/tutorials --rabbitmq --stoat {ROOT}/bin/stoat --keep tutorial night")
    print((HOME / "tutorial/night-1.txt").read_text())
    assert tested_versions(HOME / "tutorial/night/nightly") == compared
    assert all(lab.stored(host) == compared for host in HOSTS)
    describe_night(*compared)
    assert_copies_nothing(lab, NIGHT)
    assert tested_versions(HOME / "nights") == compared
    lab.assert_clean()


if __name__ == "__main__":
    enter_namespaces()
    cases: list[Callable[..., None]] = [nights, refusals, package, upgrade, versions, tutorial]
    {case.__name__: case for case in cases}[sys.argv[2]](BareLab(sys.argv[1]), *sys.argv[3:])
    print("ok:", sys.argv[2])
