extension ScenarioLibrary {
  /// What operators do to nodes, and the loss of a node. Replaced and lost nodes are never n1,
  /// which has the only copy of the classic queue.
  static let operatorFaults = [
    """
    name: maintenance
    summary: Drain and revive the leader's node, then another node.
    tail: 30s
    steps:
      - at: 8s..10s
        fault: drain
        target: leader
      - after: 8s
        fault: revive
        target: step 0
      - after: 8s
        fault: drain
        target: n2
      - after: 8s
        fault: revive
        target: step 2
    require: [cluster-recovers, progress]
    expect: "quorum:valid"
    """,
    """
    name: membership
    summary: Remove a follower of the quorum queue and add it back, then do the same to the leader.
    tail: 30s
    steps:
      - at: 8s..10s
        fault: remove-member
        target: n3
      - after: 6s
        fault: add-member
        target: step 0
      - after: 8s
        fault: remove-member
        target: leader of quorum
      - after: 12s
        fault: add-member
        target: step 2
    require: [cluster-recovers, progress]
    expect: "quorum:valid"
    """,
    """
    name: alarms
    summary: Block publishers with a memory alarm on the leader's node, then with a disk alarm.
    tail: 30s
    steps:
      - at: 8s..10s
        fault: memory-alarm
        target: leader
      - after: 6s
        fault: heal
      - after: 6s
        fault: disk-alarm
        target: n3
      - after: 6s
        fault: heal
    require: [cluster-recovers, progress]
    expect: "quorum:valid"
    """,
    """
    name: replace-node
    summary: Replace a node with a blank one, which joins the cluster and the quorum queue.
    tail: 75s
    steps:
      - at: 8s..10s
        fault: replace-node
        target: n3
    require: [cluster-recovers, quorum:progress]
    expect: "quorum:valid"
    """,
    """
    name: node-lost
    summary: Move the quorum queue's leader to a node that is then killed and never returns.
    tail: 40s
    steps:
      - at: 6s..8s
        fault: transfer-leader
        queues: quorum
        target: n3
      - after: 6s
        fault: kill-forever
        target: n3
    require: [cluster-recovers, progress]
    expect: "quorum:valid"
    """,
  ]
}
