extension ScenarioLibrary {
  /// Power loss and disk faults. They need FUSE on the nodes' hosts.
  static let diskFaults = [
    """
    name: power-loss
    summary: Cut the power of all nodes at once, dropping what they had not synced.
    # Consumers are slower than publishers, so the latest confirmed messages are still queued.
    workload: {name: queue, set: {publish-interval: 20ms, hold: 40ms}}
    require: [cluster-recovers, progress]
    tail: 30s
    extend-load: 120s
    steps:
      - at: 8s..10s
        fault: power-loss
        target: all
      - after: 4s
        fault: start
        target: all
    expect: "quorum:valid"
    """,
    """
    name: power-loss-one
    summary: Cut the leader's power, tearing what it had not synced, and restart it.
    require: [cluster-recovers, progress]
    tail: 30s
    extend-load: 120s
    steps:
      - at: 8s..10s
        fault: power-loss
        target: leader
        unsynced: tear
      - after: 12s
        fault: start
        target: step 0
    expect: "quorum:valid"
    """,
    """
    name: slow-disk
    summary: Delay each sync of the leader's node by 500 ms for 15 s.
    require: [cluster-recovers, progress]
    tail: 30s
    steps:
      - at: 8s..10s
        fault: slow-disk
        target: leader
        sync-delay: 500ms
      - after: 15s
        fault: heal
    expect: "quorum:valid"
    """,
    """
    name: disk-full
    summary: Fill the leader's disk for 15 s, and restart the node if it crashes.
    require: [cluster-recovers, quorum:progress]
    tail: 30s
    extend-load: 120s
    steps:
      - at: 8s..10s
        fault: disk-full
        target: leader
      - after: 15s
        fault: heal
    expect: "quorum:valid"
    """,
  ]
}
