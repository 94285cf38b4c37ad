"""A channel gets only nacks for ever if it publishes while a full quorum queue is being deleted.

Start it with run.sh. With --control, it publishes only before the delete and after it.
"""

import subprocess
import sys
import threading
import time

import pika  # type: ignore[import]

QUEUE = f"full-{time.time_ns()}"
NODE = pika.ConnectionParameters("n1", heartbeat=0)
ARGUMENTS = {"x-queue-type": "quorum", "x-max-length": 5, "x-overflow": "reject-publish"}


def is_confirmed() -> bool:
    try:
        publisher.basic_publish("", QUEUE, b"message")
    except pika.exceptions.NackError:
        return False
    return True


# With several schedulers, the stalled member tends to stop before it has acked the publisher's registration.
subprocess.run(["on", "n1 n2 n3", 'rabbitmqctl -q eval "erlang:system_flag(schedulers_online, 1)."'], check=True)
operator = pika.BlockingConnection(NODE).channel()
publisher = pika.BlockingConnection(NODE).channel()
publisher.confirm_delivery()
operator.queue_declare(QUEUE, durable=True, arguments=ARGUMENTS)
if all(is_confirmed() for _ in range(50)):
    print("The queue did not fill up.")
    sys.exit(2)
pause = "sys:suspend(ra_log_wal), timer:apply_after(4000, sys, resume, [ra_log_wal])."
subprocess.run(["on", "n2", f'rabbitmqctl -q eval "{pause}"'], check=True)
delete = threading.Thread(target=operator.queue_delete, args=[QUEUE])
delete.start()
publisher.connection.sleep(1)
if "--control" not in sys.argv:
    print("confirmed during the delete:", is_confirmed())
delete.join()
operator.queue_declare(QUEUE, durable=True, arguments=ARGUMENTS)
publisher.connection.sleep(10)
answers = [is_confirmed() for _ in range(3)]
print("confirmed by the new, empty queue:", answers)
if not any(answers):
    print("BUG: the channel gets only nacks from an empty queue")
    sys.exit(1)
print("The bug did not show.")
