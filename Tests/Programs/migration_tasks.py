"""A Celery application whose tasks retry once, and then append their number to the file $DONE.

    python migration_tasks.py FIRST END      enqueues the tasks FIRST to END - 1 at $AMQP_URL

With QUORUM set, it declares its queue as a quorum queue.
"""

import os
import sys

from celery import Celery

app = Celery("tasks", broker=os.environ["AMQP_URL"])
app.conf.update(
    broker_transport_options={"confirm_publish": True},
    task_acks_late=True,
    task_default_queue_type="quorum" if os.environ.get("QUORUM") else "classic",
    worker_enable_remote_control=False,
)


@app.task(bind=True, name="job")
def job(task, number):
    if task.request.retries == 0:
        raise task.retry(countdown=0)
    with open(os.environ["DONE"], "a") as done:
        print(number, file=done)


if __name__ == "__main__":
    for each in range(int(sys.argv[1]), int(sys.argv[2])):
        job.delay(each)
