"""The RabbitMQ clusters that the tests of migrate.sh share."""

import contextlib
import json
import os
import signal
from urllib.parse import quote

import pika
from local_cluster import start_cluster, wait_for
from migration_tool import evaluate
from single_node import LOOPBACK

# The clients' user, which is also its password. OLD_URI names another one.
USER = "app"
# The management API reports depths several seconds late.
DEPTHS = """
Depth = fun(Q) -> case amqqueue:get_type(Q) of
  rabbit_quorum_queue ->
    Query = {rabbit_fifo, query_messages_total, []},
    {ok, {_, Count}, _} = ra:leader_query(amqqueue:get_pid(Q), Query, 30000), Count;
  _ -> [{messages, Count}] = rabbit_amqqueue:info(Q, [messages]), Count end end,
io:format("~s~n", [rabbit_json:encode(maps:from_list(
  [{element(4, amqqueue:get_name(Q)), Depth(Q)} || Q <- rabbit_amqqueue:list(<<"%s">>)]))]).
"""


def erl_call(node):
    cookie = (node.directory / ".erlang.cookie").read_text()
    target = ["-address", f"{LOOPBACK}:{node.peer_port}", "-c", cookie]
    return [str(node.erlang / "erl_call"), *target, "-e", "-fetch_stdout"]


def erlang(node, code):
    """Returns the first line of the output."""
    status, output = evaluate(erl_call(node), code.encode(), timeout=120)
    if status:
        raise OSError(f"{node.name}: {output.decode(errors='replace')[:300]}")
    return output.decode().splitlines()[0]


class Cluster:
    def __init__(self, version, size, conf):
        self.version = version
        self.conf = conf
        self.is_reusable = True
        with contextlib.ExitStack() as stack:
            self.nodes = start_cluster(stack, version, size, conf)
            self.close = stack.pop_all().close
        self.api = self.nodes[0].api

    def add_vhost(self, vhost):
        self.api(f"vhosts/{vhost}", "PUT", {})
        self.api(f"users/{USER}", "PUT", {"password": USER, "tags": ""})
        rights = dict.fromkeys(["configure", "write", "read"], ".*")
        for user in ("guest", USER):
            self.api(f"permissions/{vhost}/{user}", "PUT", rights)

    def connect(self, vhost, turn=0):
        port = self.nodes[turn % len(self.nodes)].amqp_port
        login = pika.PlainCredentials(USER, USER)
        patience = {"heartbeat": 0, "stack_timeout": 60, "blocked_connection_timeout": 120}
        return pika.BlockingConnection(
            pika.ConnectionParameters(LOOPBACK, port, vhost, login, **patience)
        )

    def depths(self, vhost):
        """The number of messages in each queue, unacknowledged ones included."""
        return json.loads(erlang(self.nodes[0], DEPTHS % vhost))

    def types(self, vhost):
        queues = self.api(f"queues/{vhost}?disable_stats=true")
        return {queue["name"]: queue["type"] for queue in queues}

    def describe(self, path):
        """Writes the file with which migration_tool.py reaches the first node."""
        node = self.nodes[0]
        description = {
            "scripts": str(node.scripts),
            "environment": node.environment(),
            "erl_call": None if os.environ.get("REAL_RABBITMQCTL") else erl_call(node),
        }
        draft = path.with_suffix(".draft")
        draft.write_text(json.dumps(description))
        draft.replace(path)

    def set_disk_alarm(self, is_on):
        node = self.nodes[-1]
        erlang(node, f"rabbit_disk_monitor:set_disk_free_limit({10**18 if is_on else 50_000_000}).")
        wait_for(lambda: (erlang(node, "rabbit_alarm:get_alarms().") != "[]") == is_on, "the alarm")

    def kill_and_restart(self, number):
        node = self.nodes[number % len(self.nodes)]
        os.killpg(node.processes[-1].pid, signal.SIGKILL)
        node.restart(node.version, node.conf)

    def upgrade(self, name, version):
        self.is_reusable = False
        node = next(node for node in self.nodes if node.name == name)
        node.restart(version, node.conf)

    def reset(self):
        """Removes what a case and its script have left."""
        self.set_disk_alarm(False)
        # A shovel would declare its queue again while the virtual host is being deleted.
        for shovel in self.api("parameters/shovel"):
            self.api(f"parameters/shovel/{shovel['vhost']}/{shovel['name']}", "DELETE")
        for vhost in self.api("vhosts?disable_stats=true"):
            if vhost["name"] != "/":
                self.api(f"vhosts/{vhost['name']}", "DELETE")
        assert erlang(self.nodes[0], "rabbit_amqqueue:list_names().") == "[]", "a queue is left"
        for parameter in self.api("global-parameters"):
            if parameter["name"].startswith("migration."):
                self.api(f"global-parameters/{quote(parameter['name'], safe='')}", "DELETE")
        for node in self.nodes:
            node.conf = self.conf
            if "relaxed_checks_on_redeclaration" not in self.conf:
                erlang(node, "application:unset_env(rabbit, quorum_relaxed_checks_on_redeclaration).")


class Pool(contextlib.AbstractContextManager):
    """Starts each kind of cluster when a case first needs it."""

    def __init__(self):
        self.clusters = {}

    def __exit__(self, *_):
        while self.clusters:
            self.clusters.popitem()[1].close()

    @contextlib.contextmanager
    def borrow(self, version, size, conf):
        key = (version, size, conf)
        if key not in self.clusters:
            self.clusters[key] = Cluster(*key)
        cluster = self.clusters[key]
        try:
            yield cluster
        finally:
            try:
                if cluster.is_reusable:
                    cluster.reset()
            except (OSError, AssertionError) as error:
                print(f"note: replacing a cluster that cannot be reset: {error}", flush=True)
                cluster.is_reusable = False
            if not cluster.is_reusable:
                self.clusters.pop(key).close()
