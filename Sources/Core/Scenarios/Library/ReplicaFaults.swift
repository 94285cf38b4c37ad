extension ScenarioLibrary {
  /// What operators do to the replicas of queues while clients use them.
  static let replicaFaults = [
    """
    name: transfer-leader
    summary: Move the leaders of the mirrored and the quorum queue to another replica.
    # Without a mirrored queue, the first step moves the quorum queue's leader too.
    include-mirrored: true
    tail: 12s
    steps:
      - at: 8s..10s
        fault: transfer-leader
        target: mirror
      - after: 5s
        fault: transfer-leader
        queues: quorum
        target: mirror of quorum
    expect: "quorum:valid"
    """,
    """
    name: mirrors-under-load
    summary: Add mirrors to a queue in use, synchronise them, move the leader to one of them.
    # New mirrors are unsynchronised only if there is a backlog, so consumers take three a second.
    workload: {name: queue, set: {hold: 1s}}
    mirroring: {replicas: 1, sync: manual, promote: always}
    tail: 12s
    steps:
      - at: 8s..10s
        fault: set-mirroring
        mirroring: {replicas: 0, sync: manual, promote: always}
      - after: 4s
        fault: synchronise
      - after: 8s
        fault: transfer-leader
        queues: mirrored
        target: mirror of mirrored
    expect: "quorum:valid"
    """,
    """
    name: named-mirrors
    summary: Set a mirroring policy that omits the master's node, forcing a promotion.
    # The last policy also names a node that does not exist.
    mirroring: {nodes: [n1, n2], sync: automatic, promote: always}
    tail: 12s
    steps:
      - at: 8s..10s
        fault: set-mirroring
        mirroring: {nodes: [n2, n3], sync: automatic, promote: always}
      - after: 8s
        fault: set-mirroring
        mirroring: {nodes: [n3, n9], sync: automatic, promote: always}
    expect: "mirrored:lost=0 quorum:valid"
    """,
  ]
}
