"""A consumer gets no more messages if its node reconnects before the queue's leader has seen it disconnect.

Start it with run.sh. With --control, the leader sees the disconnection first.
"""

import subprocess
import sys
import time

import pika  # type: ignore[import]

QUEUE = f"down-{time.time_ns()}"
LEADER = f"'%2F_{QUEUE}'"
# More than the default of consumer_disconnected_timeout, in seconds.
PATIENCE = 70


def on(nodes: str, command: str) -> str:
    """Returns the last line of the output, because Erlang may print warnings first."""
    return subprocess.check_output(["on", nodes, command], text=True).strip().rpartition("\n")[2]


publisher = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
publisher.confirm_delivery()
# With one replica, no election ends the suspicion.
publisher.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum", "x-quorum-initial-group-size": 1})
consumer = pika.BlockingConnection(pika.ConnectionParameters("n3", heartbeat=0)).channel()
consumer.basic_qos(prefetch_count=10)
received: list[str] = []
consumer.basic_consume(QUEUE, lambda channel, method, properties, body: received.append(body.decode()))
publisher.basic_publish("", QUEUE, b"A")
consumer.connection.sleep(1)
if received != ["A"]:
    sys.exit(f"Before the faults, the consumer has {received}.")


def reconnect(is_busy: bool) -> None:
    """A suspended leader stands for one with a long mailbox."""
    steps = [f"sys:suspend({LEADER})"] if is_busy else []
    steps += ["erlang:disconnect_node(rabbit@n3)", "timer:sleep(200)", "pong = net_adm:ping(rabbit@n3)"]
    steps += ["timer:sleep(200)", f"sys:resume({LEADER})"]
    on("n1", f'rabbitmqctl eval "{", ".join(steps)}."')


# From the first disconnection on, the queue monitors the consumer's node.
reconnect(is_busy=False)
time.sleep(5)
reconnect(is_busy="--control" not in sys.argv)
time.sleep(2)

publisher.basic_publish("", QUEUE, b"B")
published = time.monotonic()
while "B" not in received and time.monotonic() < published + PATIENCE:
    consumer.connection.sleep(1)
print(f"{time.monotonic() - published:.0f} s after the confirm of B, the consumer has received", *received)
if "B" in received:
    print("The bug did not show.")
    sys.exit(0)

print("Its status is", on("n1", "rabbitmqctl -q list_consumers activity_status"))
second: list[str] = []
consumer.basic_consume(QUEUE, lambda channel, method, properties, body: second.append(body.decode()))
consumer.connection.sleep(3)
print("A second consumer on the same channel received", *second)
if "B" not in second:
    sys.exit("The queue delivers to no consumer on n3, which is not this bug.")
print("BUG: the first consumer gets nothing, although all nodes are connected")
sys.exit(1)
