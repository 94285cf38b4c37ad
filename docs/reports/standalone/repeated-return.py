"""A quorum queue crashes for good if a return names the last message of a cancelled consumer twice.

Start it with run.sh. It sends the command that a channel makes of a repeated delivery. With --control, the command
names the message once.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"return-{time.time_ns()}"
REPLICA = f"{{'%2F_{QUEUE}', node()}}"


def evaluate(node: str, expression: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    command = ["on", node, f'rabbitmqctl eval "{expression}."']
    return subprocess.check_output(command, text=True).strip().rpartition("\n")[2]


def running_replicas() -> list[str]:
    return [node for node in ("n1", "n2", "n3") if evaluate(node, f"is_pid(whereis('%2F_{QUEUE}'))") == "true"]


channel = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
channel.confirm_delivery()
channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
channel.basic_publish("", QUEUE, b"A")
received: list[bytes] = []
channel.basic_consume(QUEUE, lambda _, method, properties, body: received.append(body), consumer_tag="c")
channel.connection.sleep(1)
channel.basic_cancel("c")
if received != [b"A"]:
    sys.exit(f"The consumer has {received!r}.")

ids = [0] if "--control" in sys.argv else [0, 0]
returned = f"rabbit_fifo:make_return({{atom_to_binary(c), hd(rabbit_channel:list_local())}}, {ids})"
evaluate("n1", f"ra:pipeline_command({REPLICA}, {returned})")
time.sleep(20)
running = running_replicas()
print("Running replicas:", *running)
if len(running) == 3:
    print("The bug did not show.")
    sys.exit(0)
print("BUG: the replicas crash whenever they apply the command")
sys.exit(1)
