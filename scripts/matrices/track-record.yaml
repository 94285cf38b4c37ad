# Each bug of docs/reports/README.md on a version that has it and on one that does not, so the night
# ends with findings. Install the versions first.
#
#   stoat nightly scripts/matrices/track-record.yaml --store runs/track-record
seeds: 1..3
options: {no-control: true, expect: verdict}
matrix:
  include:
    - {scenario: uncommitted-tail, queue-types: quorum, rabbitmq: 3.13.7}
    - {scenario: uncommitted-tail, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: many-consumers, queue-types: quorum, rabbitmq: 3.13.7}
    - {scenario: many-consumers, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: remove-during-upgrade, queue-types: quorum, rabbitmq: 3.13.7, upgrade-to: 4.2.5}
    - {scenario: remove-during-upgrade, queue-types: quorum, rabbitmq: 4.1.3, upgrade-to: 4.2.5}
    - {scenario: drain-master, queue-types: mirrored, rabbitmq: 3.8.9}
    - {scenario: drain-master, queue-types: mirrored, rabbitmq: 3.8.12}
    - {scenario: consumer-priority, queue-types: quorum, rabbitmq: 4.0.5}
    - {scenario: consumer-priority, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: slow-publisher, queue-types: quorum, rabbitmq: 4.0.5, khepri: true}
    - {scenario: slow-publisher, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: surviving-consumer, queue-types: quorum, rabbitmq: 4.3.6}
    - {scenario: surviving-consumer, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: lost-deliveries, queue-types: quorum, rabbitmq: 4.3.6}
    - {scenario: lost-deliveries, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: leader-change-while-down, queue-types: quorum, require: no-orphans, rabbitmq: 4.3.6}
    - {scenario: leader-change-while-down, queue-types: quorum, require: no-orphans, rabbitmq: 4.2.5}
    - {scenario: same-leader-again, queue-types: quorum, rabbitmq: 3.8.9}
    - {scenario: same-leader-again, queue-types: quorum, rabbitmq: 3.10.8}
    - {scenario: reset-peers, queue-types: quorum, rabbitmq: 3.13.7}
    - {scenario: reset-peers, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: cut-while-resuming, queue-types: quorum, rabbitmq: 3.13.7}
    - {scenario: cut-while-resuming, queue-types: quorum, rabbitmq: 4.2.5}
    - {scenario: full-queue-failover, queue-types: mirrored, rabbitmq: 3.10.8}
    - {scenario: full-queue-failover, queue-types: mirrored, rabbitmq: 3.12.13}
    - {scenario: resubscribe, queue-types: quorum, rabbitmq: 3.10.8}
    - {scenario: resubscribe, queue-types: quorum, rabbitmq: 3.12.13}
    - {scenario: stream-resend, queue-types: stream, rabbitmq: 3.13.7}
    - {scenario: stream-resend, queue-types: stream, rabbitmq: 4.0.5}
    - {scenario: stream-election, queue-types: stream, rabbitmq: 3.9.9}
    - {scenario: stream-election, queue-types: stream, rabbitmq: 3.10.8}
    - {scenario: stream-replica-removed, queue-types: stream, rabbitmq: 3.13.7}
    - {scenario: stream-replica-removed, queue-types: stream, rabbitmq: 4.0.5}
    - {scenario: stream-leader-removed, queue-types: stream, rabbitmq: 4.3.6}
    - {scenario: sibling-unbind, queue-types: quorum, rabbitmq: 4.0.5, khepri: true}
    - {scenario: sibling-unbind, queue-types: quorum, rabbitmq: 4.3.6}
    - {scenario: exclusive-partition, queue-types: quorum, rabbitmq: 4.0.5, khepri: true}
    - {scenario: exclusive-partition, queue-types: quorum, rabbitmq: 4.3.6}
    - {scenario: stream-sequence-gap, queue-types: stream, rabbitmq: 4.2.5}
    - {scenario: stream-sequence-gap, queue-types: stream, rabbitmq: 4.3.6}
    - {scenario: stream-skipped-offsets, queue-types: stream, rabbitmq: 4.2.5}
    - {scenario: channel-late-reply, queue-types: stream, rabbitmq: 4.2.5}
    - {scenario: stream-lost-listener, queue-types: stream, rabbitmq: 4.3.6}
