"""The operator in a test of migrate.sh: generates the script, runs it, and serves its hook."""

import contextlib
import json
import os
import re
import shutil
import signal
import socketserver
import subprocess
import sys
import tempfile
import threading
import traceback
from dataclasses import dataclass
from pathlib import Path

from migration_application import Application
from single_node import LOOPBACK

PROGRAMS = Path(__file__).resolve().parent
SOURCE, TARGET = os.environ.get("RABBITMQ_VERSIONS", "3.13.7 4.2.5").split()
IN_PLACE, BLUE_GREEN = "in-place", "blue-green"
MAX_RUN_SECONDS = 1800
# MIGRATE_TIMEOUT for a run that should finish, and for one that should give up.
LONG_TIMEOUT, SHORT_TIMEOUT = 90, 15


def exit_on_signals():
    """Stops the nodes at a signal. It also keeps scripts from inheriting an ignored SIGINT."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit(1))


def explain(error):
    return str(error) if isinstance(error, AssertionError) else f"the test raised {error!r}"


@dataclass
class Run:
    """The result of one call of the script."""

    status: int
    output: str

    def __str__(self):
        return f"exit code {self.status}: {' | '.join(self.output.splitlines()[-2:])[-300:]}"

    def says(self, pattern):
        return re.search(pattern, self.output) is not None

    def expect_success(self):
        assert self.status == 0, f"expected success, got {self}"
        assert not self.says("unexplained: "), "exit code 0 despite an unexplained difference"
        return self

    def expect_stop(self, cause):
        """The pattern must match outside the lines that every run prints."""
        text = re.sub(r"(?m)^.*(backlog: |may expire: |proof: |== ).*$", "", self.output)
        assert self.status == 1 and re.search(cause, text), f"expected a stop for {cause}, got {self}"


class Hook(socketserver.StreamRequestHandler):
    def handle(self):
        operator = self.server.operator
        try:
            operator.answer(*json.loads(self.rfile.readline()))
        except Exception as error:  # noqa: BLE001 (Operator.run raises it)
            operator.errors.append(error)
        else:
            with contextlib.suppress(OSError):
                self.wfile.write(b"0")


class Operator(contextlib.ExitStack):
    """One case, in a virtual host of its own. Its directory stays only if the case fails."""

    def __init__(self, stoat, pool, name):
        super().__init__()
        self.stoat = Path(stoat).resolve()
        self.pool = pool
        self.directory = Path(tempfile.mkdtemp(prefix=f"migration-{name}-"))
        # Not the name of the case, which would match what the case looks for in the output.
        self.vhost = f"v{os.urandom(4).hex()}"
        self.app = self.new = self.procedure = None
        self.calls = []
        self.triggers = {}
        self.errors = []
        self.processes = []
        self.runs = []

    def __exit__(self, kind, error, trace):
        for process in self.processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if self.app:
            for client in self.app.clients:
                client.is_stopped = True
            for client in self.app.clients:
                client.join(5)
        if error:
            self.save_logs(error)
        super().__exit__(kind, error, trace)
        if not error:
            shutil.rmtree(self.directory)

    def save_logs(self, error):
        (self.directory / "failure.log").write_text("".join(traceback.format_exception(error)))
        if self.app:
            (self.directory / "clients.log").write_text("\n".join(self.app.ledger.events) + "\n")
            for node in (node for cluster in self.clusters() for node in cluster.nodes):
                path = self.directory / f"node-{node.version}-{node.amqp_port}.log"
                path.write_text(node.log()[-300_000:])

    def begin(self, route, size=1, source=SOURCE, target=TARGET, conf=""):
        """Returns the application, for the case to add its queues and clients."""
        self.route = route
        self.target = target
        self.old = self.enter_context(self.pool.borrow(source, size, conf))
        self.old.is_reusable = source == SOURCE and not conf
        self.old.describe(self.directory / "old.json")
        uris = [f"amqp://guest:guest@{LOOPBACK}:{node.amqp_port}" for node in self.old.nodes]
        self.old_uri = ",".join(uris)
        self.app = Application(self.old, self.vhost)
        # The script splits OLD and NEW at spaces, which the path of the checkout may have.
        (self.directory / "tool").symlink_to(PROGRAMS / "migration_tool.py")
        server = socketserver.ThreadingUnixStreamServer(str(self.directory / "hook"), Hook)
        server.daemon_threads = True
        server.operator = self
        self.enter_context(server)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
        return self.app

    def clusters(self):
        return [cluster for cluster in (self.old, self.new) if cluster]

    def export(self, *options):
        """Exports the definitions and generates a script from them."""
        self.procedure = self.directory / f"procedure-{len(self.runs)}"
        export = self.procedure.with_suffix(".json")
        export.write_text(json.dumps(self.old.api("definitions"), indent=1))
        command = [self.stoat, "rehearse", "--dry-run", "--definitions", export]
        command += ["--route", self.route, "--target-version", self.target]
        command += ["--nodes", str(len(self.old.nodes)), "--output", self.procedure, *options]
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)
        assert result.returncode == 0, f"stoat refused the export: {result.stderr.strip()}"
        listed = self.run("--list").expect_success().output
        self.steps = re.findall(r"(?:to-do|begun|done) +(\S+)", listed)
        assert self.steps, "--list shows no steps"

    def run(self, *words, timeout=LONG_TIMEOUT, elsewhere=False):
        """Runs the script in its own directory, or `elsewhere` in a new one."""
        environment = {
            "PATH": "/usr/bin:/bin",
            "OLD": f"{self.directory}/tool {self.directory}/old.json",
            "NEW": f"{self.directory}/tool {self.directory}/new.json",
            "OLD_URI": self.old_uri,
            "MIGRATE_HOOK": str(PROGRAMS / "migration_hook.py"),
            "MIGRATE_TIMEOUT": str(timeout),
            "HOOK_SOCKET": str(self.directory / "hook"),
        }
        log = self.directory / f"script-{len(self.processes)}.log"
        self.app.ledger.note(f"{log.name}: migrate.sh {' '.join(words)}")
        with log.open("ab") as output:
            process = subprocess.Popen(
                [self.procedure / "migrate.sh", *words],
                cwd=tempfile.mkdtemp(dir=self.directory) if elsewhere else self.procedure,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        self.processes.append(process)
        run = Run(process.wait(MAX_RUN_SECONDS), log.read_text(errors="replace"))
        self.runs.append(run)
        if self.errors:
            raise self.errors.pop()
        return run

    def migrate(self, *words, **options):
        """Runs every step before the upgrade, so that the next case can use the nodes."""
        for step, following in zip(self.steps, self.steps[1:]):
            if self.route == IN_PLACE and following.startswith(("protect-", "flags-")):
                return self.run("--until", step, *words, **options)
        return self.run(*words, **options)

    def signal(self, number):
        """Signals the latest script and its children, as a terminal does."""
        if self.processes[-1].returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.processes[-1].pid, number)

    def at(self, call, action):
        """Runs `action` once, in the next hook call that begins with these words."""
        self.triggers.setdefault(tuple(call.split()), []).append(action)

    def has_paused(self):
        return any(call[0].startswith(("pause-", "stop-")) for call in self.calls)

    def answer(self, *call):
        self.calls.append(call)
        self.app.ledger.note(f"hook {' '.join(call)}")
        self.perform(*call)
        for words in (call[:1], call[:2]):
            for action in self.triggers.pop(words, []):
                action()

    def perform(self, action, *arguments):
        verb, _, subject = action.partition("-")
        if action in ("step", "undo", "approve"):
            return
        if verb in ("pause", "resume"):
            change = set.update if verb == "pause" else set.difference_update
            for role, paused in self.app.paused.items():
                if subject in (role, "clients") and arguments[0] == self.vhost:
                    change(paused, arguments[1:])
        elif action == "stop-consumers":
            if self.app.clusters["consumers"] is getattr(self, arguments[0]):
                self.app.clusters["consumers"] = None
        elif action in ("start-consumers", "move-publishers"):
            self.app.clusters[subject] = getattr(self, arguments[0])
        elif action == "prepare-nodes":
            for node in self.old.nodes:
                node.conf = "\n".join([self.old.conf, *arguments])
        elif action == "build-cluster":
            kind = (self.target, len(self.old.nodes), "\n".join(arguments))
            self.new = self.new or self.enter_context(self.pool.borrow(*kind))
            self.new.describe(self.directory / "new.json")
        elif action == "upgrade-node":
            self.old.upgrade(*arguments)
            self.old.describe(self.directory / "old.json")
        else:
            raise AssertionError(f"unknown hook call {action}")
        self.app.await_clients()

    def expect_types(self, expected):
        """The clients' cluster has exactly these queues, and so no holding queue."""
        types = self.app.clusters["publishers"].types(self.vhost)
        assert types == expected, f"expected the queues {expected}, found {types}"
