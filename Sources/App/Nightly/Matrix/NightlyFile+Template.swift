extension NightlyFile {
  /// What `stoat nightly --init` prints.
  package static let template = """
    # Compares mirrored with quorum queues under faults, with fixed and with generated clients.
    # Check this file: stoat nightly FILE --dry-run
    # Run it:          stoat nightly FILE --store DIR
    # Paths are relative to this file.

    # Start no new runs, and wait for no host, after this duration (default: no limit).
    budget: 2h

    # The number of fresh seeds, which all cells share, or fixed seeds such as 1..3 or [1, 5].
    # Default: as many as fit into the budget, or 1 if there is no budget.
    seeds: 1

    # The number of clusters that run side by side (default: 1).
    jobs: 1

    # Options of stoat compare that all cells share, without their dashes. By default a run has
    # each queue type that its scenario is written for; RabbitMQ 4 has no mirrored queues.
    options:
      no-control: false                  # true skips each run's control without faults
      # hosts: hosts.yaml                # start the nodes over SSH; see stoat doctor --init-hosts
      # expect: verdict                  # fail on a scenario's expected loss too, unless accepted
      # queue-types: quorum              # needed if only the hosts have RabbitMQ 4

    # Each combination of values is a cell. Any option of stoat compare can be an axis.
    matrix:
      # Names from stoat scenarios, YAML files, or all (which does not include replication).
      # split-brain compares the queue types. replication is a suite that aims at the rules of Raft
      # and of mirroring; it needs RabbitMQ 3.13 or later to prove which of them it exercised.
      # generated draws its faults, and the behaviours of each queue, from the seed.
      # isolated-follower partitions a node that leads no queue, and then lets its clients recover.
      # busy-links saturates the links of one node; it needs RabbitMQ.
      scenario: [split-brain, replication, generated, isolated-follower, busy-links]
      # null is a scenario's own workload. The suite keeps its own beside 12 generated ones.
      workload: [null, generated]
      # exclude and include work as in GitHub Actions.
      exclude:
        - {scenario: replication, workload: null}
        - {scenario: [split-brain, generated, isolated-follower, busy-links], workload: generated}
      include:
        - {workload: generated, queues: 12}
        # Thousands of faults inside each quorum queue. It needs 4.2 or later, and takes 5 minutes.
        # If rabbitmq is an axis, name the version in this entry too.
        # - {scenario: storm}
      # rabbitmq: [3.13.7, 4.3.6]        # from stoat rabbitmq list (default: the system's)
      # resend: [true, false]            # flags take true or false
      # set: {prefetch: [1, 100]}        # workload parameters
      # net-tick: [null, 20s]            # null leaves an option out

    # A search with stoat explore before the matrix. Its corpus stays in the store.
    # explore: {budget: 2h, options: {queue-types: quorum}}

    # One or more rehearsals of a migration before the matrix, with the options of stoat rehearse.
    # rehearse: {definitions: definitions.json, target-version: 4.2.5}

    # Findings that are reported but do not fail the night. An entry has a reason, and any of bug,
    # cause, queue-type, guarantee, crash, finding (its ID), expires and options such as scenario.
    accepted:
      - queue-type: mirrored
        cause: documented                # a loss without a documented cause still fails
        reason: RabbitMQ documents that mirrored queues lose messages in a partition.

    # Older nights keep only the run directories of open findings (default: keep everything).
    keep-nights: 14
    # It also bounds the bundles of "stoat bundle --in-store", unless this gives a number or "all".
    # keep-bundles: all

    """
}

extension NightlyFile {
  /// The template for a machine without a system package: with this version from the user's cache,
  /// or else with the embedded broker.
  package static func template(forRabbitMQ version: String?) -> String {
    let option =
      version.map { "rabbitmq: \($0)" }
      ?? "system: embedded  # a model of RabbitMQ; to test RabbitMQ, see stoat rabbitmq install\n"
      + "  queue-types: mirrored,quorum"
    let supported = version == nil ? template.replacing(", busy-links]", with: "]") : template
    return supported.replacing("\noptions:\n", with: "\noptions:\n  \(option)\n")
  }
}
