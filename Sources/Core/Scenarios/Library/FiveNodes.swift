extension ScenarioLibrary {
  /// Partitions that need more than three nodes. The clients are slower, as there are more of them.
  static let fiveNodes = [
    """
    name: halves-5
    summary: Isolate two of five nodes, including the leader, heal, kill and restart both.
    nodes: 5
    partition-handling: ignore
    workload: {name: queue, set: {publish-interval: 50ms, hold: 130ms}}
    tail: 12s
    steps:
      - at: 8s..10s
        fault: isolate
        target: half
      - after: 14s..15s
        fault: heal
      - after: 3s
        fault: kill
        target: step 0
      - after: 4s
        fault: start
        target: step 0
    expect: "mirrored:lost>0 quorum:valid"
    """,
    """
    name: bridge-5
    summary: Partition five nodes into two pairs bridged by n1, heal, restart all but n1.
    # RabbitMQ escalates a partial partition: a node that detects it through n1 disconnects from n1
    # too. The resulting sides are unpredictable, so all nodes but one are killed.
    nodes: 5
    partition-handling: ignore
    workload: {name: queue, set: {publish-interval: 50ms, hold: 130ms}}
    tail: 12s
    steps:
      - at: 8s..10s
        fault: bridge
        target: n1
      - {after: 14s..15s, fault: heal}
      - {after: 3s, fault: kill, target: n2}
      - {after: 0s, fault: kill, target: n3}
      - {after: 0s, fault: kill, target: n4}
      - {after: 0s, fault: kill, target: n5}
      - {after: 4s, fault: start, target: n2}
      - {after: 0s, fault: start, target: n3}
      - {after: 0s, fault: start, target: n4}
      - {after: 0s, fault: start, target: n5}
    expect: "mirrored:lost>0 quorum:valid"
    """,
    """
    name: ring-5
    summary: Partition so that each node sees a different majority, heal, restart all but n1.
    # As in bridge-5, the resulting sides are unpredictable.
    nodes: 5
    partition-handling: ignore
    workload: {name: queue, set: {publish-interval: 50ms, hold: 130ms}}
    tail: 12s
    steps:
      - {at: 8s..10s, fault: ring}
      - {after: 14s..15s, fault: heal}
      - {after: 3s, fault: kill, target: n2}
      - {after: 0s, fault: kill, target: n3}
      - {after: 0s, fault: kill, target: n4}
      - {after: 0s, fault: kill, target: n5}
      - {after: 4s, fault: start, target: n2}
      - {after: 0s, fault: start, target: n3}
      - {after: 0s, fault: start, target: n4}
      - {after: 0s, fault: start, target: n5}
    expect: "mirrored:lost>0 quorum:valid"
    """,
  ]
}
