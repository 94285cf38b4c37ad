"""Probe traffic, which shows where messages and their dead letters arrive."""

import time
from collections import Counter

from migration_clients import DEAD_LETTERS, EXCHANGE

# The end of each queue's second routing key, which a direct dead-letter exchange does not route.
OTHER_KEY = ".ping"
# The first count exceeds the 32 dead letters that a quorum queue has in flight.
COUNTS = {OTHER_KEY: 36, "": 3}
QUIET_SECONDS, MAX_SECONDS = 1, 10


def probe(app, queues, expected=None):
    """Rejects probes in these idle queues. Returns how many of each key arrived in each queue."""
    arrivals = Counter()
    with app.channel() as channel:
        channel.confirm_delivery()

        def take(queue):
            delivery, _, body = channel.basic_get(queue)
            if delivery:
                arrivals[body.decode(), queue] += 1
                channel.basic_reject(delivery.delivery_tag, requeue=False)
            return delivery

        for queue in queues:
            for suffix, count in COUNTS.items():
                for _ in range(count):
                    channel.basic_publish(EXCHANGE, queue + suffix, queue + suffix)
                    take(queue)
        start = time.monotonic()
        while (waited := time.monotonic() - start) < MAX_SECONDS:
            if not any(take(queue) for queue in [DEAD_LETTERS, *queues]):
                if waited > QUIET_SECONDS and expected in (None, arrivals):
                    break
                time.sleep(0.1)
    return arrivals
