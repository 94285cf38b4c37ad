"""A Celery application; run as a script, it sends tasks. CAREFUL=1 changes Celery's defaults."""

import itertools
import os
import time

from celery import Celery

app = Celery("tasks", broker=os.environ["AMQP_URL"])
app.conf.task_publish_retry_policy = {"max_retries": 1000, "interval_max": 0.5}
if os.environ.get("CAREFUL"):
    app.conf.broker_transport_options = {"confirm_publish": True}
    app.conf.task_acks_late = True
    # Celery before 5.5 sets its prefetch for the whole channel, which quorum queues refuse.
    app.conf.worker_prefetch_multiplier = 0


@app.task(name="handle")
def handle(order):
    os.write(1, f"handled {order}\n".encode())


if __name__ == "__main__":
    for number in itertools.count():
        order = f"{os.getpid()}-{number}"
        while True:
            try:
                handle.delay(order)
                break
            except Exception as error:  # noqa: BLE001 - a nack is not one of Celery's errors
                print("reconnecting after", repr(error), flush=True)
                time.sleep(0.5)
        print("sent", order, flush=True)
        time.sleep(0.02)
