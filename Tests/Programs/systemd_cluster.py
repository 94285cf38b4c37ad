#!/usr/bin/env python3
"""Tests the faults file of `stoat doctor --init-faults systemd` under a real systemd.

Three containers boot ROOT, a Debian from scripts/soak/systemd, in the network of staging_cluster.py.
Their changes to ROOT stay in memory. Needs root.

    systemd_cluster.py STOAT ROOT [CHECK,...]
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

from staging_cluster import NODES, PASSWORD, Cluster, address, is_whole, sh, wait_for

UNIT = "rabbitmq-server"
ACCESS = ["--attach-file", "brokers", "--ssh-config", "ssh_config", "--faults", "faults.yaml"]
# RabbitMQ logs the first line in a clean shutdown, and the second in the boot after a crash.
CLEAN = "Stopping message store for directory"
REBUILT = "rebuilding indices from scratch"


class SystemdCluster(Cluster):
    def __init__(self, directory: str, stoat: str, root: str) -> None:
        super().__init__(directory)
        self.stoat = Path(stoat).resolve()
        self.root = Path(root).resolve()
        self.containers: list[subprocess.Popen[bytes]] = []
        self.cgroups: list[Path] = []
        self.commands: dict[str, str] = {}

    def on(self, node: int, command: str) -> str:
        line = ["ssh", "-F", "ssh_config", "-o", "BatchMode=yes", f"tester@{address(node)}", command]
        return subprocess.check_output(line, stdin=subprocess.DEVNULL, text=True, timeout=150)

    def write_faults(self, name: str, timeout: str = "", **changes: str) -> None:
        template = subprocess.check_output([self.stoat, "doctor", "--init-faults", "systemd"], text=True)
        head = template[: template.index("\nnodes:")]
        for line in head.split("\ncommands:\n")[1].splitlines():
            action, _, command = line.strip().partition(": ")
            self.commands[action] = command
        nodes = [
            {
                "name": f"rabbit@mq{node}",
                "management": f"http://{address(node)}:15672",
                "ssh": f"tester@{address(node)}",
            }
            for node in NODES
        ]
        Path(name).write_text(f"{head}\nnodes: {json.dumps(nodes)}\n")

    def add_machine(self, node: int) -> None:
        name = f"systemd{os.getpid()}-{node}"
        sh(f"ip netns add {name}")
        self.namespaces.append(name)
        sh(f"ip link add port{node} up master hub type veth peer name eth0 netns {name}")
        for words in ("link set lo up", f"addr add {address(node)}/24 dev eth0", "link set eth0 up"):
            sh(f"ip -n {name} {words}")

    def configure(self, node: int) -> None:
        """Boots the container, whose systemd starts RabbitMQ."""
        peers = "".join(f"cluster_formation.classic_config.nodes.{n} = rabbit@mq{n}\n" for n in NODES)
        files = {
            "etc/hostname": f"mq{node}\n",
            "etc/hosts": "127.0.0.1 localhost\n" + "".join(f"{address(n)} mq{n}\n" for n in NODES),
            "etc/sudoers.d/tester": "tester ALL=(root) NOPASSWD: ALL\n",
            "etc/ssh/ssh_host_ed25519_key": Path("key").read_text(),
            "etc/ssh/ssh_host_ed25519_key.pub": Path("key.pub").read_text(),
            "home/tester/.ssh/authorized_keys": Path("key.pub").read_text(),
            "var/lib/rabbitmq/.erlang.cookie": "staging",
            "etc/rabbitmq/enabled_plugins": "[rabbitmq_management].",
            "etc/rabbitmq/rabbitmq-env.conf": "SERVER_ADDITIONAL_ERL_ARGS='+S 1:1 +stbt u'\n",
            "etc/rabbitmq/rabbitmq.conf": f"""{peers}
cluster_formation.peer_discovery_backend = classic_config
cluster_name = staging
default_user = admin
default_pass = {PASSWORD}
""",
        }
        home = self.directory / f"mq{node}"
        for name, text in files.items():
            (home / name).parent.mkdir(parents=True, exist_ok=True)
            (home / name).write_text(text)
            if name.endswith(("_key", ".cookie")):
                (home / name).chmod(0o600)
        owner = (self.root / "var/lib/rabbitmq").stat()
        os.chown(home / "var/lib/rabbitmq/.erlang.cookie", owner.st_uid, owner.st_gid)

        # With --keep-unit, the container makes its cgroups below those of systemd-nspawn.
        namespace = self.namespaces[node - 1]
        mounts = sh("findmnt -n -o TARGET -t cgroup2; findmnt -n -o TARGET -O name=systemd || true")
        cgroups = [Path(mount, namespace) for mount in mounts.split()]
        for cgroup in cgroups:
            cgroup.mkdir()
            self.cgroups.append(cgroup)
        enter = "".join(f"echo $$ >{cgroup}/cgroup.procs; " for cgroup in cgroups)
        line = ["sh", "-ec", enter + 'exec "$@"', "sh", "systemd-nspawn", "--boot", "--keep-unit"]
        line += [f"--directory={self.root}", "--volatile=overlay", "--register=no", "--settings=no"]
        line += [f"--machine={namespace}", f"--network-namespace-path=/run/netns/{namespace}"]
        line += ["--capability=CAP_NET_ADMIN", "--link-journal=no", "--resolv-conf=off"]
        line += [f"--bind-ro={home / name}:/{name}" for name in files]
        environment = os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"}
        with (home / "console").open("w") as log:
            self.containers.append(
                subprocess.Popen(line, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            )

    def service(self, node: int, action: str) -> None:
        """Nothing to start: the unit is enabled."""

    def close(self) -> None:
        for cgroup in self.cgroups:
            if (cgroup / "cgroup.kill").exists():
                (cgroup / "cgroup.kill").write_text("1")
                events = cgroup / "cgroup.events"
                wait_for("the container's end", lambda path=events: "populated 0" in path.read_text())
        for container in self.containers:
            container.wait()
        for cgroup in self.cgroups:
            for path, _, _ in os.walk(cgroup, topdown=False):
                Path(path).rmdir()
        for name in self.namespaces:
            shutil.rmtree(f"/run/systemd/nspawn/propagate/{name}", ignore_errors=True)
        super().close()

    def act(self, node: int, *actions: str) -> None:
        for action in actions:
            self.on(node, self.commands[action])

    def show(self, node: int, key: str, unit: str = UNIT) -> str:
        return self.on(node, f"systemctl show --value -p {key} {unit}").strip()

    def journal(self, node: int, since: float) -> list[tuple[float, str]]:
        text = self.on(node, f"sudo -n journalctl -o json -u {UNIT} --since @{since:.3f}")
        rows = map(json.loads, text.splitlines())
        return [(int(row["__REALTIME_TIMESTAMP"]) / 1e6, row["MESSAGE"]) for row in rows]

    def log(self, node: int) -> str:
        return self.on(node, "sudo -n sh -c 'cat /var/log/rabbitmq/*.log'")

    def await_unit(self, node: int) -> None:
        wait_for("the unit", lambda: self.show(node, "ActiveState") == "active")
        wait_for("the cluster", is_whole)


def scenario(cluster: SystemdCluster) -> None:
    """Nodes stay down for longer than RestartSec. The partition ends before it splits the cluster."""
    assert (cluster.show(1, "Restart"), cluster.show(1, "RestartUSec")) == ("on-failure", "10s")
    Path("all.yaml").write_text("""name: all
summary: Every command of the template.
net-tick: 60s
tail: 10s
steps:
  - {at: 3s, fault: kill, target: n1}
  - {after: 15s, fault: start, target: n1}
  - {after: 25s, fault: stop, target: n2}
  - {after: 20s, fault: start, target: n2}
  - {after: 25s, fault: pause, target: n3}
  - {after: 4s, fault: resume, target: n3}
  - {after: 8s, fault: isolate, target: n3}
  - {after: 4s, fault: heal}
""")
    began = time.time()
    before = {node: cluster.log(node) for node in (1, 2)}
    line = [str(cluster.stoat), "compare", *ACCESS, "--disrupt", "staging", "--scenario", "all.yaml"]
    line += ["--queue-types", "quorum", "--no-control", "--rate", "30"]
    result = subprocess.run(line, capture_output=True, text=True, timeout=900, check=False)
    text = result.stdout + result.stderr
    Path("output").write_text(text)
    assert result.returncode == 0 and "all verified" in text, text
    for node, killed in ((1, True), (2, False)):
        journal, log = cluster.journal(node, began), cluster.log(node)
        clean, rebuilt = (log.count(mark) > before[node].count(mark) for mark in (CLEAN, REBUILT))
        assert (clean, rebuilt) == (not killed, killed), (node, clean, rebuilt)
        assert any("status=9/KILL" in message for _, message in journal) == killed, journal
        assert not any("Scheduled restart" in message for _, message in journal), journal
        stopped, starting = (
            next(at for at, message in journal if message.startswith(word))
            for word in ("Stopped", "Starting")
        )
        assert starting - stopped > 11, journal
    for node in NODES:
        cluster.await_unit(node)
        assert cluster.on(node, "sudo -n nft list ruleset") == ""


def paused(cluster: SystemdCluster) -> None:
    """A paused node can be stopped cleanly and killed, and epmd is not affected."""
    epmd = cluster.show(1, "MainPID", "epmd")
    for action in ("stop", "kill"):
        before = cluster.log(1).count(CLEAN)
        cluster.act(1, "pause")
        states = cluster.on(1, "ps -u rabbitmq -o state=").split()
        assert len(states) > 1 and set(states) == {"T"}, states
        cluster.act(1, action)
        assert cluster.show(1, "MainPID") == "0"
        assert (cluster.log(1).count(CLEAN) > before) == (action == "stop")
        # An undo must be harmless to repeat.
        cluster.act(1, "start", "start")
        cluster.await_unit(1)
        cluster.act(1, "resume", "start")
    assert cluster.show(1, "MainPID", "epmd") == epmd != "0"


def start_limit(cluster: SystemdCluster) -> None:
    """After five starts in 10 s systemd refuses the next, which --no-block does not report."""
    kill, start = cluster.commands["kill"], cluster.commands["start"]
    # One login, so that the starts fall within the interval.
    cluster.on(1, f"for n in 1 2 3 4 5 6; do {kill}; {start}; sleep 0.3; done")
    assert cluster.show(1, "ActiveState") in ("activating", "active")
    cluster.await_unit(1)


def refused_kill(cluster: SystemdCluster) -> None:
    """If sudo refuses the signal, the clean stop that follows must not count as a kill."""
    rule = "tester ALL=(root) NOPASSWD: !/usr/bin/systemctl kill *"
    cluster.on(1, f"echo '{rule}' | sudo -n tee /etc/sudoers.d/without-kill")
    assert cluster.on(1, f"({cluster.commands['kill']}) 2>/dev/null; echo $?").split()[-1] != "0"
    cluster.on(1, "sudo -n rm /etc/sudoers.d/without-kill")
    cluster.act(1, "start")
    cluster.await_unit(1)


def main() -> None:
    checks = [scenario, paused, start_limit, refused_kill]
    if sys.argv[3:]:
        checks = [check for check in checks if check.__name__ in sys.argv[3].split(",")]
    assert checks and sys.argv[2:], __doc__
    directory = tempfile.mkdtemp(prefix="systemd-")
    print(f"if a check fails, its files stay in {directory}", flush=True)
    with contextlib.closing(SystemdCluster(directory, *sys.argv[1:3])) as cluster:
        cluster.start()
        for node in NODES:
            cluster.await_unit(node)
        print(cluster.on(1, "dpkg-query --show systemd rabbitmq-server"), end="", flush=True)
        for check in checks:
            began = time.monotonic()
            check(cluster)
            print(f"ok: {check.__name__} ({time.monotonic() - began:.0f} s)", flush=True)
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
