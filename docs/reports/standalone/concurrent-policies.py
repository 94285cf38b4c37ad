"""A queue keeps its length limit if its policy is removed together with other policies.

Start it with run.sh. With --control, the policies are removed one after another.
"""

import base64
import json
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pika  # type: ignore[import]

QUEUES = [f"policies-{time.time_ns()}-{number}" for number in range(16)]
NODES = ["n1", "n2", "n3"]
ROUNDS = 40
MESSAGES = 3
HEADERS = {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(), "Content-Type": "application/json"}


def request(method: str, policy: str = "", body: Any = None, node: str = "n1") -> bytes:
    data = None if body is None else json.dumps(body).encode()
    call = urllib.request.Request(f"http://{node}:15672/api/policies/%2F/{policy}", data, HEADERS, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(call, timeout=30) as response:
        return bytes(response.read())


def remove(policy: str) -> None:
    request("DELETE", policy, node=NODES[QUEUES.index(policy) % len(NODES)])


def kept_messages(queue: str) -> int:
    for _ in range(MESSAGES):
        channel.basic_publish("", queue, b"message")
    return int(channel.queue_purge(queue).method.message_count)


subprocess.run(["on", " ".join(NODES), "rabbitmq-plugins -q enable rabbitmq_management >/dev/null"], check=True)
channel = pika.BlockingConnection(pika.ConnectionParameters("n1", heartbeat=0)).channel()
channel.confirm_delivery()
for name in QUEUES:
    channel.queue_declare(name, durable=True, arguments={"x-queue-type": "quorum"})

for number in range(1, ROUNDS + 1):
    for name in QUEUES:
        request("PUT", name, {"pattern": f"^{name}$", "definition": {"max-length": 1}})
    with ThreadPoolExecutor(1 if "--control" in sys.argv else len(QUEUES)) as pool:
        list(pool.map(remove, QUEUES))
    assert not json.loads(request("GET")), "no policy may be left"
    if all(kept_messages(name) == MESSAGES for name in QUEUES):
        continue
    # A queue may take a moment to apply a change.
    time.sleep(15)
    limited = [name for name in QUEUES if kept_messages(name) < MESSAGES]
    if limited:
        print(f"BUG: in round {number}, {len(limited)} queues drop messages 15 s after all policies were removed")
        request("PUT", "unrelated", {"pattern": "^unrelated$", "definition": {"max-length": 1}})
        time.sleep(2)
        print("After another change,", sum(kept_messages(name) < MESSAGES for name in limited), "do.")
        sys.exit(1)
print("The bug did not show.")
