#!/usr/bin/env python3
"""A three-node RabbitMQ cluster like an operator's, started without any of Stoat's code.

Each node has a network namespace, an sshd and a service script. The calling process moves into a
namespace that is joined to theirs. Needs root.

    staging_cluster.py DIRECTORY [INSTALLATION [PARTITION_HANDLING]]    runs until it is interrupted
"""

import base64
import contextlib
import ctypes
import json
import os
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

NODES = (1, 2, 3)
PASSWORD = "staging-secret"
SERVICE = """#!/bin/sh
cd "$(dirname "$0")" || exit
pid=$(cat pid 2>/dev/null)
runs() { grep -qsaF "$PWD/data" "/proc/${pid:-0}/environ"; }
case $1 in
  start) runs || { set -a; . ./env; setsid "$SERVER" </dev/null >>output 2>&1 & echo $! >pid; } ;;
  ctl) shift; set -a; . ./env; exec "${SERVER%/*}/rabbitmqctl" -q "$@" ;;
  STOP | CONT) runs && kill -"$1" "$pid" ;;
  TERM | KILL) runs && kill -"$1" "$pid" && while runs; do sleep 0.05; done ;;
esac
"""


def sh(command):
    return subprocess.run(command, shell=True, check=True, stdout=subprocess.PIPE, text=True).stdout


def wait_for(what, condition, seconds=180):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, KeyError):
            if condition():
                return
        time.sleep(0.2)
    raise AssertionError(f"timed out waiting for {what}")


def address(node):
    return f"10.213.9.{node}"


def api(path, method="GET", body=None, node=2):
    request = urllib.request.Request(
        f"http://{address(node)}:15672/api/{path}",
        data=None if body is None else json.dumps(body).encode(),
        method=method,
        headers={
            "Authorization": "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode(),
            "Content-Type": "application/json",
        },
    )
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(request, timeout=10) as response:
        return json.loads(response.read() or "null")


def is_whole():
    views = [api("nodes", node=node) for node in NODES]
    return all(
        sum(row["running"] and not row.get("partitions") for row in view) == 3 for view in views
    )


class Cluster:
    def __init__(self, directory, installation=None, handling="ignore"):
        self.directory = Path(directory)
        self.installation = installation
        self.handling = handling
        self.namespaces = []

    def on(self, node, command):
        return sh(f"ip netns exec {self.namespaces[node - 1]} {command}")

    def service(self, node, action):
        self.on(node, f"{self.directory}/{address(node)}/service {action}")

    def start(self):
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        assert ctypes.CDLL(None).unshare(0x40000000) == 0, "network namespaces need root"
        sh("ip link set lo up && ip link add hub up type bridge && mkdir -p /run/sshd")
        sh(f"ip addr add {address(254)}/24 dev hub")
        os.chdir(self.directory)
        sh("ssh-keygen -q -t ed25519 -N '' -f key")
        sh(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key "
            f"-out tls.pem -subj /CN=staging -addext subjectAltName=IP:{address(3)} 2>/dev/null"
        )
        Path("known_hosts").write_text(address("* ") + Path("key.pub").read_text())
        Path("ssh_config").write_text(
            f"IdentityFile {self.directory}/key\nUserKnownHostsFile {self.directory}/known_hosts\n"
        )
        Path("brokers").touch(0o600)
        Path("brokers").write_text("".join(f"amqp://admin:{PASSWORD}@{address(n)}\n" for n in NODES))
        self.write_faults("faults.yaml")
        for node in NODES:
            self.add_machine(node)
            self.configure(node)
            self.service(node, "start")
        wait_for("the cluster", is_whole)

    def write_faults(self, name, timeout="30s", **changes):
        actions = {"kill": "KILL", "stop": "TERM", "start": "start", "pause": "STOP"}
        actions["identify"] = 'ctl list_queues --local -p "$STOAT_VHOST" name'
        commands = {
            key: f'{self.directory}/"$STOAT_HOST"/service {action}'
            for key, action in (actions | {"resume": "CONT"}).items()
        }
        lines = [f"partition-handling: {self.handling}", f"timeout: {timeout}", "commands:"]
        for key, command in (commands | {"isolate": "nftables"} | changes).items():
            if command:
                lines.append(f"  {key}: {json.dumps(command)}")
        lines.append("nodes:")
        for node in NODES:
            host = address(node)
            url = f"https://{host}:15671" if node == 3 else f"http://{host}:15672"
            lines += [f"  - name: rabbit@{host}", f"    ssh: root@{host}", f"    management: {url}"]
        Path(name).write_text("\n".join(lines) + "\n")

    def add_machine(self, node):
        name = f"staging{os.getpid()}-{node}"
        sh(f"ip netns add {name}")
        self.namespaces.append(name)
        sh(f"ip link add port{node} up master hub type veth peer name eth0 netns {name}")
        for words in ("link set lo up", f"addr add {address(node)}/24 dev eth0", "link set eth0 up"):
            sh(f"ip -n {name} {words}")
        self.on(
            node,
            f"/usr/sbin/sshd -f /dev/null -h {self.directory}/key -o PidFile=none "
            f"-o AuthorizedKeysFile={self.directory}/key.pub -o StrictModes=no",
        )

    def configure(self, node):
        home = self.directory / address(node)
        home.mkdir()
        server, path = "/usr/lib/rabbitmq/bin/rabbitmq-server", "/usr/bin:/bin"
        if self.installation:
            server = f"{self.installation}/home/sbin/rabbitmq-server"
            path = f"{self.installation}/erlang/bin:{path}"
        peers = "".join(
            f"cluster_formation.classic_config.nodes.{n} = rabbit@{address(n)}\n" for n in NODES
        )
        files = {
            "service": SERVICE,
            ".erlang.cookie": "staging",
            "plugins": "[rabbitmq_management].",
            "rabbitmq.conf": f"""{peers}
cluster_formation.peer_discovery_backend = classic_config
cluster_name = staging
cluster_partition_handling = {self.handling}
net_ticktime = 6
default_user = admin
default_pass = {PASSWORD}
management.tcp.port = 15672
management.ssl.port = 15671
management.ssl.certfile = {self.directory}/tls.pem
management.ssl.keyfile = {self.directory}/tls.key
""",
            "env": f"""SERVER={server} PATH={path} HOME={home} LANG=C.UTF-8
RUNNING_UNDER_SYSTEMD=true RABBITMQ_USE_LONGNAME=true RABBITMQ_NODENAME=rabbit@{address(node)}
RABBITMQ_MNESIA_BASE={home}/data RABBITMQ_LOG_BASE={home}/logs
RABBITMQ_CONFIG_FILE={home}/rabbitmq.conf RABBITMQ_ADVANCED_CONFIG_FILE={home}/advanced.config
RABBITMQ_CONF_ENV_FILE=/dev/null RABBITMQ_CONFIG_FILES=/dev/null
RABBITMQ_ENABLED_PLUGINS_FILE={home}/plugins RABBITMQ_SCHEDULER_BIND_TYPE=u
RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput'
RABBITMQ_CTL_ERL_ARGS='+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none'
""",
        }
        for name, text in files.items():
            (home / name).write_text(text)
            (home / name).chmod(0o700)

    def close(self):
        for name in self.namespaces:
            for pid in sh(f"ip netns pids {name}").split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
            sh(f"ip netns del {name}")


if __name__ == "__main__":
    with contextlib.closing(Cluster(*sys.argv[1:])) as running:
        running.start()
        print(f"enter its network with: nsenter -n -t {os.getpid()}", flush=True)
        signal.pause()
