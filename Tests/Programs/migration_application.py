"""The application in a test of migrate.sh: one virtual host, its topology and its clients."""

import contextlib
import time

from local_cluster import wait_for
from migration_clients import DEAD_LETTERS, EXCHANGE, Consumer, Ledger, Publisher

MIRRORED = {"ha-mode": "all", "ha-sync-mode": "automatic"}
DEAD_LETTER_EXCHANGE = "dlx"
QUIET_SECONDS = 3
# A quorum queue sends an unconfirmed dead letter again after three minutes.
MAX_STALL_SECONDS = 200


class Application:
    def __init__(self, cluster, vhost):
        self.vhost = vhost
        self.ledger = Ledger()
        self.clients = []
        self.clusters = {"consumers": cluster, "publishers": cluster}
        self.paused = {"consumers": set(), "publishers": set()}
        cluster.add_vhost(vhost)
        self.add_exchange(EXCHANGE)
        self.set_policy("ha", ".*", {}, priority=0)

    @contextlib.contextmanager
    def channel(self):
        with self.clusters["publishers"].connect(self.vhost) as connection:
            yield connection.channel()

    def add_exchange(self, name, kind="direct"):
        with self.channel() as channel:
            channel.exchange_declare(name, kind, durable=True)

    def add_queue(self, name, arguments=None, exchange=EXCHANGE, durable=True):
        with self.channel() as channel:
            channel.queue_declare(name, durable=durable, arguments=arguments)
            if exchange:
                channel.queue_bind(name, exchange, name)

    def bind(self, queue, exchange, key):
        with self.channel() as channel:
            channel.queue_bind(queue, exchange, key)

    def add_dead_letter_queue(self, kind="fanout"):
        self.add_exchange(DEAD_LETTER_EXCHANGE, kind)
        self.add_queue(DEAD_LETTERS, exchange=DEAD_LETTER_EXCHANGE)

    def set_policy(self, name, pattern, settings, priority=5, mirroring=MIRRORED):
        policy = {"pattern": pattern, "priority": priority, "apply-to": "queues"}
        policy["definition"] = mirroring | settings
        self.clusters["publishers"].api(f"policies/{self.vhost}/{name}", "PUT", policy)

    def send(self, flow, count):
        """Publishes now, even if the publishers are paused."""
        before = len(self.ledger.confirmed)
        with self.channel() as channel:
            channel.confirm_delivery()
            for _ in range(count):
                self.ledger.publish(channel, flow)
        assert len(self.ledger.confirmed) >= before + count, f"{flow.queue} refused a message"

    def start(self, kind, place, **options):
        client = kind(self.ledger, self.vhost, place, **options)
        self.clients.append(client)
        client.start()
        return client

    def place(self, role, queue):
        return lambda: None if queue in self.paused[role] else self.clusters[role]

    def start_publisher(self, flow, **options):
        named_queue = None if flow.exchange else flow.queue
        return self.start(Publisher, self.place("publishers", named_queue), flow=flow, **options)

    def start_consumer(self, queue, **options):
        return self.start(Consumer, self.place("consumers", queue), queue=queue, **options)

    def start_service(self, queue, **options):
        """A consumer in a service that stops whenever the consumer of any queue must pause."""

        def place():
            return None if self.paused["consumers"] else self.clusters["consumers"]

        return self.start(Consumer, place, queue=queue, **options)

    def await_clients(self):
        """Waits until no client is where it should not be, and briefly until all are connected."""
        wait_for(lambda: all(each.has_obeyed() for each in self.clients), "the clients", 240)
        with contextlib.suppress(AssertionError):
            wait_for(lambda: not any(each.is_connecting() for each in self.clients), "a login", 20)

    def stop(self, kind=object):
        for client in self.clients:
            client.is_stopped |= isinstance(client, kind)
        self.await_clients()

    def is_paused(self):
        return any(self.paused.values()) or not self.clusters["consumers"]

    def drain(self, *clusters):
        """Consumes what is left, by default where the consumers are. Returns the missing messages."""
        self.stop(Publisher)
        self.stop()
        flows = [message.flow for message in self.ledger.confirmed]
        consumed = {flow.target or flow.queue for flow in flows} | {DEAD_LETTERS}
        watched = consumed | {flow.queue for flow in flows}
        clusters = clusters or [self.clusters["consumers"]]
        for cluster in clusters:
            for queue in consumed & cluster.depths(self.vhost).keys():
                self.start(Consumer, lambda at=cluster: at, queue=queue, prefetch=100, delay=0)
        previous = None
        while True:
            depths = [cluster.depths(self.vhost) for cluster in clusters]
            left = sum(each.get(queue, 0) for each in depths for queue in watched)
            progress = (left, len(self.ledger.completed))
            if progress != previous:
                previous = progress
                since = time.monotonic()
            if self.ledger.missing():
                patience = MAX_STALL_SECONDS if left else QUIET_SECONDS
            else:
                patience = QUIET_SECONDS if left else 0
            if time.monotonic() - since >= patience:
                break
            time.sleep(0.3)
        self.ledger.note(f"depths after the drain: {depths}")
        self.stop()
        return self.ledger.missing()

    def expect_no_loss(self, *clusters):
        assert clusters or not self.is_paused(), "the script left clients paused"
        lost = self.drain(*clusters)
        assert not lost, self.ledger.describe_loss(lost)
