"""A RabbitMQ cluster on free loopback ports, started without any of Stoat's code."""

import time

from single_node import Node


class Member(Node):
    """A node that shares its port mapper and its cookie with the first of its cluster."""

    def __init__(self, version, conf, first=None):
        super().__init__(version, conf, ["rabbitmq_shovel"] if conf is not None else [])
        self.conf = conf or ""
        self.epmd_port = first.epmd_port if first else self.epmd_port

    def configure(self):
        cookie = self.directory / ".erlang.cookie"
        enabled = cookie.exists() and (self.directory / "plugins").read_text()
        super().configure()
        if enabled:
            (self.directory / "plugins").write_text(enabled)
        else:
            cookie.write_text(f"cookie{self.epmd_port}")
            cookie.chmod(0o400)


def start_cluster(stack, version, size, conf=None):
    nodes = []
    for _ in range(size):
        node = stack.enter_context(Member(version, conf, nodes[0] if nodes else None))
        if nodes:
            node.ctl("stop_app")
            node.ctl("join_cluster", nodes[0].name)
            node.ctl("start_app")
        nodes.append(node)
    return nodes


def wait_for(condition, what, seconds=120):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.05)
