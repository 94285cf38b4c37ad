# Looks for messages that stay unacked although no consumer holds them, and for any other violation
# by quorum queues, under minutes of partitions and elections.
#
#   stoat nightly scripts/matrices/hunt.yaml --store runs/hunt --night hunt
seeds: 1..50
options:
  scenario: flapping
  queue-types: quorum
  require: no-orphans
  expect: verdict
matrix:
  rabbitmq: [4.3.6]
  # On 4.0 to 4.2, enable Khepri. With Mnesia a partition can persist, and the run is inconclusive.
  # include:
  #   - {rabbitmq: 4.0.5, khepri: true}
