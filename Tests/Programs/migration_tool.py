#!/usr/bin/python3 -IS
"""What OLD and NEW name in the tests of migrate.sh: runs one of RabbitMQ's tools on a test node.

    migration_tool.py NODE.json PROGRAM [ARGUMENT...]

If NODE.json has an `erl_call` command, it replaces `rabbitmqctl eval`, which costs seconds of CPU.
"""

import base64
import json
import os
import subprocess
import sys

UNAVAILABLE, FAILED = 69, 70
SUCCESS = b"{ok, ok}"
# erl_call would read the code as Latin-1, and print the result in a notation of its own.
EVALUATE = b"""
{ok, Tokens, _} = erl_scan:string(unicode:characters_to_list(base64:decode("%s"))),
{ok, Expressions} = erl_parse:parse_exprs(Tokens),
{value, Value, _} = erl_eval:exprs(Expressions, []),
io:format("~p~n", [Value]).
"""


def evaluate(erl_call, code, timeout=None):
    """Returns the exit code and the output that `rabbitmqctl eval` would have."""
    request = EVALUATE % base64.b64encode(code)
    # With the name of a killed call, this one would get its output.
    command = [*erl_call, "-h", f"call{os.urandom(6).hex()}"]
    call = subprocess.run(command, input=request, capture_output=True, check=False, timeout=timeout)
    if call.stdout.endswith(SUCCESS):
        return 0, call.stdout.removesuffix(SUCCESS)
    if call.returncode:
        return UNAVAILABLE, call.stdout + b"Error: the node is unreachable\n" + call.stderr
    return FAILED, call.stdout + b"\n"


def main(path, program, *arguments):
    if not os.path.exists(path):
        print("Error: this cluster has not been built", file=sys.stderr)
        return UNAVAILABLE
    with open(path) as file:
        node = json.load(file)
    if not node["erl_call"] or (program, *arguments) != ("rabbitmqctl", "eval"):
        tool = f"{node['scripts']}/{program}"
        os.execve(tool, [tool, *arguments], node["environment"])
    status, output = evaluate(node["erl_call"], sys.stdin.buffer.read())
    sys.stdout.buffer.write(output)
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
