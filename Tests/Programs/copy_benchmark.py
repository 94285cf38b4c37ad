"""The benchmark of scripts/bench/copy.

copy_benchmark.py STOAT ROUNDS VERSION ...
"""

import signal
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path

from ssh_bare_lab import CACHE, BareLab
from ssh_lab import HOME, HOSTS, ROOT, USER_ID, enter_namespaces, sh

MAX_RATIO = 1.5


def time_stoat(lab: BareLab, version: str) -> float:
    """From the start of the command until the last host has verified its copy."""
    for host in HOSTS:
        sh(f"rm -rf {lab.store(host)}")
    start = time.monotonic()
    run = lab.start(f"stoat compare --hosts hosts.yaml --rabbitmq {version} --scenario none --queue-types quorum")
    copied = next((line for line in run.stdout if line.startswith("copied RabbitMQ")), "")
    seconds = time.monotonic() - start
    run.send_signal(signal.SIGINT)
    run.communicate()
    assert ", ".join(HOSTS) in copied, "Stoat did not copy to every host"
    return seconds


def time_tar(lab: BareLab, directory: Path) -> float:
    """To all hosts at the same time, as Stoat does."""
    unpack = "mkdir /var/tmp/tar && tar -xf - -C /var/tmp/tar"
    start = time.monotonic()
    pipes = [lab.start(f"tar -cf - -C {directory} . | ssh {host} '{unpack}'") for host in HOSTS]
    outputs = [pipe.communicate()[0] for pipe in pipes]
    seconds = time.monotonic() - start
    assert all(pipe.returncode == 0 for pipe in pipes), outputs
    sh(f"rm -r {ROOT}/*/disk/tar")
    return seconds


def measure(lab: BareLab, version: str, rounds: int) -> bool:
    lab.install(version)
    installation, same_files = CACHE / f"rabbitmq-{version}", HOME / f"copy-{version}"
    # This also brings stoat-node to the hosts.
    time_stoat(lab, version)
    sh(f"cp -a {lab.store('mq1')}/{version}-* {same_files}; chown -R {USER_ID} {same_files}")
    methods: list[Callable[[], float]] = [
        lambda: time_stoat(lab, version),
        lambda: time_tar(lab, installation),
        lambda: time_tar(lab, same_files),
    ]
    times = [[method() for method in methods] for _ in range(rounds)]
    stoat, *others = [statistics.median(column) for column in zip(*times, strict=True)]
    print(f"RabbitMQ {version} to {len(HOSTS)} hosts, median of {rounds} rounds: Stoat {stoat:.2f} s")
    baselines = [("the installation", installation), ("the files that Stoat sends", same_files)]
    for (name, directory), seconds in zip(baselines, others, strict=True):
        size = sh(f"du -sm --apparent-size {directory}").split()[0]
        print(f"  tar | ssh of {name} ({size} MiB): {seconds:.2f} s, ratio {stoat / seconds:.2f}", flush=True)
    return stoat <= MAX_RATIO * min(others)


if __name__ == "__main__":
    enter_namespaces()
    bare = BareLab(sys.argv[1])
    results = [measure(bare, version, int(sys.argv[2])) for version in sys.argv[3:]]
    sys.exit(0 if all(results) else 1)
