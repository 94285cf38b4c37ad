extension ScenarioLibrary {
  /// Each calm period is longer than `LivenessPlan.stormDeadline`.
  static let storm = """
    name: storm
    summary: Four storms of faults inside each quorum queue, with calm periods between them.
    groups:
    \(String(repeating: "  - {types: quorum, workload: generated}\n", count: 12))\
      # Generated queues are rarely empty, and only an empty queue has an empty log.
      - types: quorum
        queues: 6
        workload: {name: queue, set: {publish-interval: 200ms, consumers-per-node: 1}}
    claim-liveness: true
    deadlines: {drain: 25s}
    # The log rolls over during the run, so that replicas recover first without segments, and then
    # from them.
    rabbitmq-conf: {raft: {wal_max_size_bytes: 48000000, segment_max_entries: 128}}
    # From 4.3 on, quorum queues have their own setting.
    advanced-config: |
      [{rabbit, [{quorum_wal_max_size_bytes, 48000000}]}].
    tail: 14s
    steps:
      - {at: 3s, fault: storm}
      - {after: 34s, fault: storm}
      - {after: 34s, fault: storm}
      - {after: 34s, fault: storm}
    """
}
