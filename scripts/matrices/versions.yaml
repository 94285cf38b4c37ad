# The same plans on four releases.
#
#   stoat nightly scripts/matrices/versions.yaml --store runs/versions --night versions
seeds: 1..3
matrix:
  rabbitmq: [3.8.9, 3.10.8, 4.0.5, 4.3.6]
  scenario: [kill-leader, kill-all, restart-leader, losing, one-way, pause-leader]
