extension ScenarioLibrary {
  /// Node failures under workloads that use bindings, or change their queues or consumers.
  static let topologyFaults = [
    """
    name: fan-out
    summary: Kill the leader's node while each publish is routed to three queues.
    workload:
      name: fan-out
      set: {publish-interval: 50ms}
    require: [cluster-recovers, progress]
    tail: 20s
    steps:
      - {at: 8s..10s, fault: kill, target: leader}
      - {after: 4s, fault: start, target: step 0}
    expect: "quorum:valid"
    """,
    """
    name: queue-churn
    summary: Kill one node and restart another while queues are declared and deleted.
    workload:
      name: queue-churn
      set: {publish-interval: 50ms}
    require: [cluster-recovers, progress]
    tail: 30s
    steps:
      - {at: 8s..10s, fault: kill, target: n1}
      - {after: 4s, fault: start, target: step 0}
      - {after: 25s, fault: restart, target: n2}
    expect: "quorum:valid"
    """,
    """
    name: consumer-churn
    summary: Kill the leader's node while consumers cancel, resubscribe and close their channels.
    # Each subscription has a new consumer tag; the scenario resubscribe reuses them.
    workload:
      name: consumer-churn
      set: {publish-interval: 50ms, same-tag-per-mille: 0}
    require: [cluster-recovers, progress]
    tail: 20s
    steps:
      - {at: 8s..10s, fault: kill, target: leader}
      - {after: 4s, fault: start, target: step 0}
    expect: "quorum:valid"
    """,
  ]
}
