# Each bug of docs/results.md on a version that has it and on one that does not, so the night
# ends with findings. Install the versions first.
#
#   stoat nightly scripts/matrices/track-record.yaml --store runs/track-record
seeds: 1..2
options: {no-control: true, expect: verdict}
matrix:
  include:
    - {scenario: uncommitted-tail, kinds: quorum, rabbitmq: 3.13.7}
    - {scenario: uncommitted-tail, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: many-consumers, kinds: quorum, rabbitmq: 3.13.7}
    - {scenario: many-consumers, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: remove-during-upgrade, kinds: quorum, rabbitmq: 3.13.7, upgrade-to: 4.2.5}
    - {scenario: remove-during-upgrade, kinds: quorum, rabbitmq: 4.1.3, upgrade-to: 4.2.5}
    - {scenario: drain-master, kinds: mirrored, rabbitmq: 3.8.9}
    - {scenario: drain-master, kinds: mirrored, rabbitmq: 3.8.12}
    - {scenario: consumer-priority, kinds: quorum, rabbitmq: 4.0.5}
    - {scenario: consumer-priority, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: slow-publisher, kinds: quorum, rabbitmq: 4.0.5, khepri: true}
    - {scenario: slow-publisher, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: surviving-consumer, kinds: quorum, rabbitmq: 4.3.6}
    - {scenario: surviving-consumer, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: leader-change-while-down, kinds: quorum, require: no-orphans, rabbitmq: 4.3.6}
    - {scenario: leader-change-while-down, kinds: quorum, require: no-orphans, rabbitmq: 4.2.5}
    - {scenario: same-leader-again, kinds: quorum, rabbitmq: 3.8.9}
    - {scenario: same-leader-again, kinds: quorum, rabbitmq: 3.10.8}
    - {scenario: reset-peers, kinds: quorum, rabbitmq: 3.13.7}
    - {scenario: reset-peers, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: cut-while-resuming, kinds: quorum, rabbitmq: 3.13.7}
    - {scenario: cut-while-resuming, kinds: quorum, rabbitmq: 4.2.5}
    - {scenario: full-queue-failover, kinds: mirrored, rabbitmq: 3.10.8}
    - {scenario: full-queue-failover, kinds: mirrored, rabbitmq: 3.12.13}
    - {scenario: resubscribe, kinds: quorum, rabbitmq: 3.10.8}
    - {scenario: resubscribe, kinds: quorum, rabbitmq: 3.12.13}
