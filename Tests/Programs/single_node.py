"""One RabbitMQ node on free loopback ports, started without any of Stoat's code.

    with Node("4.2.5", conf="default_queue_type = quorum") as node:
        node.connect().channel().queue_declare("orders", durable=True)
        print(node.api("queues/%2F/orders")["type"])

The version is that of Debian's installed package, or one that `stoat rabbitmq install` has unpacked.
"""

import base64
import contextlib
import itertools
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

import pika

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "stoat"
LOOPBACK = "127.0.0.1"
# Outside the ports of Stoat's nodes and the ephemeral ports of Linux.
PORTS = [*range(10_000, 12_000), *range(29_000, 32_768)]
START_SECONDS = 180


class ApiError(OSError):
    """The management API answered with an error status."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"HTTP {status}: {text}")
        self.status = status
        self.text = text


def packaged() -> dict[str, Path]:
    """The directory of Debian's installed package, by its version."""
    homes = Path("/usr/lib/rabbitmq/lib").glob("rabbitmq_server-*")
    return {home.name.removeprefix("rabbitmq_server-"): home for home in homes}


def installations() -> dict[str, tuple[Path, Path]]:
    """The directories of RabbitMQ's scripts and of Erlang's programs, by RabbitMQ version."""
    found = {}
    for version, home in packaged().items():
        found[version] = (home / "sbin", Path("/usr/lib/erlang/bin"))
    for tree in CACHE.glob("rabbitmq-*"):
        found[tree.name.removeprefix("rabbitmq-")] = (tree / "home/sbin", tree / "erlang/bin")
    return found


def resolved(version: str) -> str:
    """The version itself, or for `system` that of Debian's installed package."""
    return next(iter(packaged())) if version == "system" else version


def free_ports(count: int) -> list[int]:
    """Not ephemeral ones, which an outgoing connection may take while the node restarts."""

    def is_free(port: int) -> bool:
        with contextlib.suppress(OSError), socket.create_server((LOOPBACK, port)):
            return True
        return False

    return list(itertools.islice(filter(is_free, random.sample(PORTS, len(PORTS))), count))


class Node:
    """Runs while it is entered. `conf` is added to rabbitmq.conf; the user is guest/guest."""

    def __init__(self, version: str, conf: str = "", plugins: Sequence[str] = ()) -> None:
        if version not in installations():
            raise FileNotFoundError(f"RabbitMQ {version} is not installed")
        self.version = version
        self.conf = conf
        self.plugins = ["rabbitmq_management", *plugins]
        self.scripts, self.erlang = installations()[version]
        self.amqp_port, self.management_port, self.epmd_port, self.peer_port = free_ports(4)
        self.name = f"single{self.amqp_port}@localhost"
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        self.directory = Path(tempfile.mkdtemp(prefix="single-node-"))
        try:
            self.configure()
            self.spawn(self.erlang / "epmd")
            self.wait_for_start(self.spawn(self.scripts / "rabbitmq-server"))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        # Each process leads a group of its own. The data is discarded, so it needs no clean stop.
        while self.processes:
            process = self.processes.pop()
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def api(self, path: str, method: str = "GET", body: object = None) -> Any:
        """Calls /api/PATH and returns the decoded reply. Raises ApiError for an error status."""
        request = urllib.request.Request(
            f"http://{LOOPBACK}:{self.management_port}/api/{path}",
            data=None if body is None else json.dumps(body).encode(),
            method=method,
            headers={
                "Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(),
                "Content-Type": "application/json",
            },
        )
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=60) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise ApiError(error.code, error.read().decode(errors="replace")) from None

    def connect(self, vhost: str = "/") -> pika.BlockingConnection:
        return pika.BlockingConnection(
            pika.ConnectionParameters(LOOPBACK, self.amqp_port, vhost, heartbeat=0)
        )

    def ctl(self, *words: str) -> str:
        """Runs rabbitmqctl and returns its output. Raises CalledProcessError if it fails."""
        return subprocess.run(
            [self.scripts / "rabbitmqctl", "--quiet", *words],
            env=self.environment(),
            cwd=self.directory,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            text=True,
            check=True,
            timeout=120,
        ).stdout

    def restart(self, version: str, conf: str = "") -> None:
        """Stops the node cleanly and starts `version` on its data, or raises RuntimeError."""
        server = self.processes[-1]
        server.terminate()
        server.wait(START_SECONDS)
        self.version, self.conf = version, conf
        self.scripts, self.erlang = installations()[version]
        self.configure()
        (self.directory / "output").write_bytes(b"")
        self.wait_for_start(self.spawn(self.scripts / "rabbitmq-server"))

    def log(self) -> str:
        """What the node has logged since it last started."""
        return (self.directory / "output").read_text(errors="replace")

    def configure(self) -> None:
        (self.directory / "plugins").write_text(f"[{','.join(self.plugins)}].\n")
        (self.directory / "rabbitmq.conf").write_text(
            f"listeners.tcp.1 = {LOOPBACK}:{self.amqp_port}\n"
            f"management.tcp.ip = {LOOPBACK}\n"
            f"management.tcp.port = {self.management_port}\n"
            f"{self.conf}\n"
        )

    def environment(self) -> dict[str, str]:
        home = self.directory
        flags = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false"
        flags += " -kernel inet_dist_use_interface {127,0,0,1}"
        return {
            "PATH": f"{self.erlang}:/usr/bin:/bin",
            "HOME": str(home),
            "LANG": "C.UTF-8",
            "ERL_EPMD_ADDRESS": LOOPBACK,
            "ERL_EPMD_PORT": str(self.epmd_port),
            # The start script then replaces itself with the virtual machine.
            "RUNNING_UNDER_SYSTEMD": "true",
            "RABBITMQ_NODENAME": self.name,
            "RABBITMQ_DIST_PORT": str(self.peer_port),
            "RABBITMQ_MNESIA_BASE": f"{home}/data",
            "RABBITMQ_LOG_BASE": f"{home}/logs",
            "RABBITMQ_LOGS": "-",
            "RABBITMQ_CONFIG_FILE": f"{home}/rabbitmq.conf",
            "RABBITMQ_CONFIG_FILES": "/dev/null",
            "RABBITMQ_ADVANCED_CONFIG_FILE": f"{home}/advanced.config",
            "RABBITMQ_CONF_ENV_FILE": "/dev/null",
            "RABBITMQ_ENABLED_PLUGINS_FILE": f"{home}/plugins",
            "RABBITMQ_SCHEDULER_BIND_TYPE": "u",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"{flags} -noinput",
            "RABBITMQ_CTL_ERL_ARGS": flags,
        }

    def spawn(self, program: Path) -> subprocess.Popen[bytes]:
        with (self.directory / "output").open("ab") as output:
            process = subprocess.Popen(
                [program],
                env=self.environment(),
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        self.processes.append(process)
        return process

    def wait_for_start(self, server: subprocess.Popen[bytes]) -> None:
        deadline = time.monotonic() + START_SECONDS
        while server.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                self.api("overview")
                # The listeners open before the node has finished its start.
                self.ctl("await_startup")
                return
            time.sleep(0.2)
        raise RuntimeError(f"RabbitMQ {self.version} did not start:\n{self.log()[-4000:]}")
