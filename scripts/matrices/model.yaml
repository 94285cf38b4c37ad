# The embedded broker beside RabbitMQ 3.13.7, in every library scenario except the upgrades and the
# two flapping ones. scripts/investigate/model-table compares the losses and duplicates.
#
#   stoat nightly scripts/matrices/model.yaml --store runs/model --night model
#   scripts/investigate/model-table runs/model
seeds: [1]
options:
  queue-types: mirrored,quorum
  no-control: true
matrix:
  system: [embedded, rabbitmq]
  rabbitmq: [null, 3.13.7]
  scenario:
    - losing
    - late-mirror
    - pause-leader
    - split-brain
    - autoheal
    - pause-minority
    - reconnect-minority
    - none
    - kill-leader
    - kill-all
    - restart-leader
    - kill-host
    - one-way
    - slow-links
    - halves-5
    - bridge-5
    - ring-5
    - reset-clients
    - cut-clients
    - transfer-leader
    - mirrors-under-load
    - named-mirrors
    - leader-change-while-down
    - many-consumers
  exclude:
    - {system: embedded, rabbitmq: 3.13.7}
    - {system: rabbitmq, rabbitmq: null}
