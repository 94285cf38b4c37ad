#!/usr/bin/python3
"""Tests what keeps --faults from hurting the wrong cluster, on one node that Stoat did not start.

    attached_guards.py STOAT VERSION|system short|full|CHECK,...
"""

import contextlib
import http.client
import http.server
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from single_node import LOOPBACK, Node, resolved

STOAT = str(Path(sys.argv[1]).resolve())
VERSION = resolved(sys.argv[2])
CONF = "cluster_name = staging\nnet_ticktime = 6\n"
ACCESS = ["--attach-file", "brokers", "--faults", "faults.yaml", "--disrupt", "staging"]
RUN = ["--scenario", "one.yaml", "--queue-types", "quorum", "--rate", "100"]
QUICK = [*RUN, "--no-control", "--allow-in-use"]
ELSEWHERE = "echo struck >> other-cluster.log"


def stoat(*words, status, says=""):
    result = subprocess.run(
        [STOAT, *words], capture_output=True, text=True, timeout=900, check=False
    )
    text = " ".join((result.stdout + result.stderr).split())
    assert result.returncode == status and says in text, (words, result.returncode, text)
    return text


def prepare(node, fault="kill", undo="start", port=None, **commands):
    """Writes the files of a run. By default, the commands are correct."""
    Path("brokers").touch(0o600)
    Path("brokers").write_text(f"amqp://guest:guest@{LOOPBACK}:{node.amqp_port}\n")
    environment = shlex.join(f"{key}={value}" for key, value in node.environment().items())
    process = f'"$(cat {node.directory}/data/{node.name}.pid)"'
    defaults = {
        "identify": f"env {environment} {node.scripts}/rabbitmqctl -q list_queues --local name",
        "kill": f"kill -KILL {process}",
        "stop": f"kill -TERM {process}",
        "start": f"touch {node.directory}/start",
        "pause": f"kill -STOP {process}",
        "resume": f"kill -CONT {process}",
    }
    faults = {
        "timeout": "30s" if commands.get("identify", True) else "3s",
        "commands": {key: text for key, text in (defaults | commands).items() if text},
        "nodes": [
            {"name": node.name, "management": f"http://{LOOPBACK}:{port or node.management_port}"}
        ],
    }
    Path("faults.yaml").write_text(json.dumps(faults))
    steps = [{"at": "2s", "fault": fault, "target": "n1"}]
    if undo:
        steps.append({"after": "3s", "fault": undo, "target": "n1"})
    scenario = {"name": "one", "summary": "One fault.", "net-tick": "6s", "tail": "3s"}
    Path("one.yaml").write_text(json.dumps(scenario | {"steps": steps}))
    Path("other-cluster.log").write_text("")


def strikes():
    return len(Path("other-cluster.log").read_text().split())


@contextlib.contextmanager
def repeating(action):
    is_over = threading.Event()

    def loop():
        while not is_over.is_set():
            action()

    thread = threading.Thread(target=loop)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def supervised(node):
    """Starts the node again when the start command asks for it, once its shutdown has ended."""
    request = node.directory / "start"
    request.unlink(missing_ok=True)

    def start_on_request():
        time.sleep(0.1)
        if node.processes[-1].poll() is not None and request.exists():
            request.unlink()
            node.spawn(node.scripts / "rabbitmq-server")

    return repeating(start_on_request)


def wrong_target(node):
    prepare(node, identify=None, kill=ELSEWHERE)
    text = stoat("compare", *ACCESS, *QUICK, "--seeds", "1..3", status=2, says="had no effect")
    assert strikes() == 1 and "no identify command" in text, (strikes(), text)


def wrong_target_of_other_commands(node):
    for fault, undo, command in [
        ("stop", "start", ELSEWHERE),
        ("pause", "resume", ELSEWHERE),
        ("kill", "start", ELSEWHERE + "; exit 1"),
    ]:
        prepare(node, fault, undo, identify=None, **{fault: command})
        stoat("compare", *ACCESS, *QUICK, "--seeds", "1..3", status=2, says="stopped injecting")
        assert strikes() == 1, (fault, strikes())


def wrong_target_of_other_series(node):
    night = {"attach-file": "brokers", "faults": "faults.yaml", "disrupt": "staging"}
    night |= {"allow-in-use": True, "queue-types": "quorum", "no-control": True}
    matrix = {"scenario": ["./one.yaml"], "rate": [100, 120]}
    Path("nightly.yaml").write_text(json.dumps({"options": night, "matrix": matrix, "seeds": 3}))
    for words in (
        ["assess", *ACCESS, "--allow-in-use", "--scenario", "one.yaml", "--budget", "20m"],
        ["explore", *ACCESS, "--allow-in-use", "--queue-types", "quorum", "--budget", "10m"],
        ["nightly", "nightly.yaml"],
    ):
        prepare(node, identify=None, kill=ELSEWHERE, stop=ELSEWHERE, pause=ELSEWHERE)
        stoat(*words, status=2, says="stopped injecting")
        assert strikes() == 1, (words, strikes())


def wrong_identity(node):
    prepare(node, identify="echo stoat.probe.n1 $STOAT_NODE staging", kill=ELSEWHERE)
    stoat("compare", *ACCESS, *QUICK, "--seeds", "1..3", status=65, says="does not list the queue")
    assert strikes() == 0


def clean_shutdown(node):
    with supervised(node):
        prepare(node, kill=f'kill -TERM "$(cat {node.directory}/data/{node.name}.pid)"')
        stoat("compare", *ACCESS, *QUICK, status=2, says="down cleanly")


def real_kills(node):
    """Also shows that the guard does not take Stoat's own connections for those of a client."""
    with supervised(node):
        prepare(node)
        text = stoat("compare", *ACCESS, *RUN, "--seeds", "1..2", status=0, says="verified: 2 of 2")
        assert "identify" not in text, text


def slow_stop(node):
    """The start comes before the stop takes effect, which is no sign of a wrong target."""
    with supervised(node):
        prepare(node, stop=f'sleep 4; kill -TERM "$(cat {node.directory}/data/{node.name}.pid)"')
        faults = json.loads(Path("faults.yaml").read_text())
        faults |= {"partition-handling": "pause_minority"}
        Path("faults.yaml").write_text(json.dumps(faults))
        words = [STOAT, "compare", *ACCESS, *QUICK]
        result = subprocess.run(words, capture_output=True, text=True, timeout=900, check=False)
        assert "all verified" in result.stdout or "not verified" in result.stdout, result
        assert "no effect" not in result.stdout + result.stderr, result


def wrong_start(node):
    prepare(node, "stop", "start", start="true", kill=ELSEWHERE)
    words = [*QUICK, "--seeds", "1..3", "--boot-deadline", "15s"]
    stoat("compare", *ACCESS, *words, status=2, says="the start command had no effect")
    assert strikes() == 0
    with supervised(node):
        prepare(node)
        stoat("heal", *ACCESS[:4], status=0, says="ran the start command")


def rare_connections(node):
    def connect():
        node.connect().close()
        time.sleep(20)

    prepare(node, kill=ELSEWHERE)
    with repeating(connect):
        stoat("compare", *ACCESS, *RUN, status=69, says="other client connections")


def short_connections(node):
    def connect():
        with node.connect():
            time.sleep(0.3)
        time.sleep(0.3)

    prepare(node, kill=ELSEWHERE)
    with repeating(connect):
        stoat("compare", *ACCESS, *RUN, status=69, says="other client connections")
    assert strikes() == 0


def alarm(node):
    prepare(node, kill=ELSEWHERE)
    node.ctl("set_vm_memory_high_watermark", "0")
    time.sleep(11)
    stoat("compare", *ACCESS, *QUICK, status=69, says="has a memory alarm")
    node.ctl("set_vm_memory_high_watermark", "0.4")
    time.sleep(11)


def failed_repair(node):
    class RefusingDeletes(http.server.BaseHTTPRequestHandler):
        def forward(self):
            upstream = http.client.HTTPConnection(LOOPBACK, node.management_port)
            body = self.rfile.read(int(self.headers["Content-Length"]))
            upstream.request(self.command, self.path, body, dict(self.headers))
            reply = upstream.getresponse()
            self.send_response_only(reply.status)
            self.end_headers()
            self.wfile.write(reply.read())

        do_GET = do_PUT = forward

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer((LOOPBACK, 0), RefusingDeletes) as proxy:
        proxy.timeout = 0.1
        with repeating(proxy.handle_request):
            prepare(node, "reset-clients", None, port=proxy.server_port)
            stoat("compare", *ACCESS, *QUICK, status=70, says="Verdict: valid")
    prepare(node)
    stoat("heal", *ACCESS[:4], status=0, says="removed 1 queues")


def locked_operator_policies(node):
    node.ctl("set_operator_policy", "theirs", "^orders", '{"max-length": 5}')
    node.restart(VERSION, CONF + "management.restrictions.operator_policy_changes.disabled = true")
    prepare(node, "reset-clients", None)
    stoat("compare", *ACCESS, *QUICK, status=0, says="locks its operator policies (theirs)")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    short = [wrong_identity, wrong_target, short_connections, failed_repair, clean_shutdown]
    full = [*short, real_kills, wrong_target_of_other_commands, wrong_target_of_other_series]
    full += [slow_stop, wrong_start, rare_connections, alarm, locked_operator_policies]
    named = [check for check in full if check.__name__ in sys.argv[3].split(",")]
    checks = {"short": short, "full": full}.get(sys.argv[3], named)
    assert checks, __doc__
    directory = tempfile.mkdtemp(prefix="guards-")
    print(f"if a check fails, its files stay in {directory}", flush=True)
    with Node(VERSION, CONF) as node:
        os.chdir(directory)
        for check in checks:
            began = time.monotonic()
            check(node)
            print(f"ok: {check.__name__} ({time.monotonic() - began:.0f} s)", flush=True)
    shutil.rmtree(directory)


main()
