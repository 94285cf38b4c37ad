#!/usr/bin/python3
"""Checks that each installed RabbitMQ has the Erlang functions that migrate.sh calls."""

import re
import subprocess
import tempfile
from pathlib import Path

from single_node import installations

PROGRAMS = Path(__file__).resolve().parent
ASSETS = PROGRAMS.parents[1] / "Sources/App/Migration/Procedures/Assets"
OLDEST, NEWEST = (3, 8), (99,)
# The script calls these only from the first version on, and before the second.
VERSIONS = {
    "amqqueue:get_slave_pids/1": (OLDEST, (4,)),
    "amqqueue:get_sync_slave_pids/1": (OLDEST, (4,)),
    "mc:size/1": ((4,), NEWEST),
    "mc_amqpl:message/3": ((3, 13), NEWEST),
    "ra:key_metrics/1": ((3, 13), (4, 0, 7)),
    "rabbit_amqqueue:sync_mirrors/1": (OLDEST, (4,)),
    "rabbit_basic:delivery/4": ((3, 10), (3, 13)),
    "rabbit_basic:message/3": ((3, 10), (3, 13)),
    "rabbit_global_counters:overview/0": ((3, 10), NEWEST),
    "rabbit_mnesia:cluster_nodes/1": (OLDEST, (3, 12)),
    "rabbit_node_monitor:partitions/0": (OLDEST, (4, 3)),
    "rabbit_nodes:list_members/0": ((3, 12), NEWEST),
    "rabbit_queue_type:deliver/3": ((3, 10), (3, 13)),
    "rabbit_queue_type:deliver/4": ((3, 13), NEWEST),
    "rabbit_queue_type:handle_event/3": ((3, 10), NEWEST),
    "rabbit_queue_type:init/0": ((3, 10), NEWEST),
    "rabbit_quorum_queue:add_member/5": ((3, 13), (4, 0, 7)),
    "rabbit_quorum_queue:delete_member/3": ((3, 13), (4, 0, 7)),
    "rabbit_vhost:lookup/1": ((3, 10), NEWEST),
}


def commands():
    text = "".join(path.read_text() for path in ASSETS.glob("*.sh"))
    found = re.findall(r'(?:ask|attempt) (?:old|new|"\$\d") (\w+) (\w+)', text)
    return {f"stoat_{module}:{name}/1" for module, name in found}


def functions(scripts, erlang):
    """Whether the installation or the script has it, for each function that the script calls."""
    environment = {"PATH": f"{erlang}:/usr/bin:/bin", "ERL_LIBS": f"{scripts.resolve().parent}/plugins"}
    with tempfile.TemporaryDirectory() as directory:
        options = {"cwd": directory, "env": environment | {"HOME": directory}, "text": True}
        subprocess.check_call([erlang / "erlc", PROGRAMS / "migration_calls.erl"], **options)
        command = [erlang / "erl", "-noshell", "-run", "migration_calls", "main"]
        output = subprocess.check_output([*command, *ASSETS.glob("*.erl")], **options)
    return {name: exists == "true" for name, exists in re.findall(r"(\S+) (true|false)", output)}


def is_called(name, version):
    first, end = VERSIONS.get(name, (OLDEST, NEWEST))
    return first <= tuple(map(int, version.split("."))) < end


def main():
    missing = []
    for version, directories in sorted(installations().items()):
        found = dict.fromkeys(commands(), False) | functions(*directories)
        assert VERSIONS.keys() <= found.keys(), f"not called: {VERSIONS.keys() - found.keys()}"
        missing += [(version, name) for name in found if is_called(name, version) and not found[name]]
    assert not missing, missing
    print(f"ok: every function exists in {', '.join(sorted(installations()))}")


if __name__ == "__main__":
    main()
