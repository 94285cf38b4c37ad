"""A Celery application with countdowns and retries; run as a script, it sends tasks.

CAREFUL=1 changes Celery's defaults for confirms and acks, and QUORUM=1 those for queues.
"""

import itertools
import os
import time

from celery import Celery

app = Celery("tasks", broker=os.environ["AMQP_URL"])
app.conf.task_publish_retry_policy = {"max_retries": 1000, "interval_max": 0.5}
if os.environ.get("CAREFUL"):
    app.conf.broker_transport_options = {"confirm_publish": True}
    app.conf.task_acks_late = True
if os.environ.get("QUORUM"):
    app.conf.task_default_queue_type = "quorum"
    app.conf.task_default_exchange = "tasks"
    app.conf.task_default_exchange_type = "topic"
    app.conf.worker_enable_remote_control = False


@app.task(name="handle", bind=True)
def handle(task, order):
    if order.endswith("3") and not task.request.retries:
        raise task.retry(countdown=2)
    os.write(1, f"handled {order}\n".encode())


if __name__ == "__main__":
    for number in itertools.count():
        order = f"{os.getpid()}-{number}"
        while True:
            try:
                handle.apply_async([order], countdown=2 if number % 10 == 7 else None)
                break
            except Exception as error:  # noqa: BLE001 - a nack is not one of Celery's errors
                print("reconnecting after", repr(error), flush=True)
                time.sleep(0.5)
        print("sent", order, flush=True)
        time.sleep(0.04)
