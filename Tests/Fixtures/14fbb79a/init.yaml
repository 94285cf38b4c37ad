# Check this file: stoat nightly FILE --dry-run
# Run it:          stoat nightly FILE --store DIR
# Paths are relative to this file.

# Start no new runs after this duration (default: no limit).
budget: 1h

# The number of fresh seeds per cell, or fixed seeds such as 1..3 or [1, 5].
# Default: as many as fit into the budget, or 1 if there is no budget.
seeds: 2

# The number of clusters that run side by side (default: 1).
jobs: 1

# Options of stoat compare that all cells share, without their dashes.
options:
  queue-types: quorum

# Each combination of values is a cell. Any option of stoat compare can be an axis.
matrix:
  # Names from stoat scenarios, YAML files, or all for each library scenario that can run.
  scenario: [kill-leader, pause-leader]
  nodes: [3, 5]
  # rabbitmq: [3.13.7, 4.3.6]        # from stoat rabbitmq list (default: the system's)
  # resend: [true, false]            # flags take true or false
  # set: {prefetch: [1, 100]}        # workload parameters
  # net-tick: [null, 20s]            # null leaves an option out

  # include and exclude work as in GitHub Actions.
  exclude:
    - {scenario: pause-leader, nodes: 5}
  include:
    - {scenario: restart-leader, nodes: 3}

# A search with stoat explore before the matrix. Its corpus stays in the store.
# explore: {budget: 2h, options: {queue-types: quorum}}

# One or more rehearsals of a migration before the matrix, with the options of stoat rehearse.
# rehearse: {definitions: definitions.json, target-version: 4.2.5}

# Known findings, which are reported but do not fail the night. An entry has a reason, and any
# of queue-type, guarantee, crash, finding (its ID) and options of the cell, such as scenario.
accepted:
# - queue-type: mirrored
#   guarantee: at-least-once
#   reason: Mirrored queues lose messages in a partition; we are migrating.
#   expires: 2030-01-01

# Older nights keep only the run directories of open findings (default: keep everything).
keep-nights: 14
