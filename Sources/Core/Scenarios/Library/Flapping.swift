extension ScenarioLibrary {
  /// What operators of clusters on bad networks see: one trouble after the other for minutes.
  static let sustainedFaults = [
    """
    name: flapping
    summary: Twelve partitions longer than the net tick, half of them of leaders, then a kill.
    # Tests repeated elections on task queues, whose consumers hold many unacked messages. With
    # Mnesia as the metadata store, a partition may persist until a node is restarted.
    partition-handling: pause_minority
    queues: 10
    workload:
      name: queue
      set: {publish-interval: 400ms, prefetch: 40, hold: 1500ms}
    tail: 25s
    steps:
    \(flappingSteps(electing: false).joined(separator: "\n"))
    expect: "quorum:valid"
    """,
    """
    name: flapping-elections
    summary: The partitions of flapping, plus kills, leader transfers and shared connections.
    partition-handling: pause_minority
    queues: 10
    workload:
      name: tasks
      set: {publish-interval: 400ms, consumers-per-node: 1}
    tail: 25s
    steps:
    \(flappingSteps(electing: true).joined(separator: "\n"))
    expect: "quorum:valid"
    """,
    """
    name: leader-change-while-down
    summary: Kill a node with consumers and transfer leadership before it restarts.
    # The minimal case of flapping after which quorum queues of RabbitMQ 4.3 leave messages stuck
    # unacked for consumers that no longer exist.
    queues: 3
    workload:
      name: queue
      set: {publish-interval: 100ms, prefetch: 40, hold: 1500ms}
    tail: 25s
    steps:
      - {at: 6s..8s, fault: kill, target: n3}
      - {after: 4s..5s, fault: transfer-leader, queues: quorum, target: n2}
      - {after: 3s..4s, fault: start, target: step 0}
    expect: "quorum:valid"
    """,
    """
    name: many-consumers
    summary: Partition a follower while 48 consumers of one queue take and requeue messages.
    # With more than 32 consumers, the replicas of a quorum queue diverge before RabbitMQ 4.1.1.
    workload:
      name: requeue
      set: {consumers-per-node: 16, publish-interval: 50ms, dropped-per-mille: 0}
    tail: 8s
    steps:
      - {at: 6s, fault: isolate, target: n3}
      - {after: 12s, fault: heal}
      - {after: 35s, fault: kill, target: n3}  # The restart ends Mnesia's partition.
      - {after: 3s, fault: start, target: n3}
    expect: "quorum:valid"
    """,
  ]

  /// Who is cut off in one round after the other, and how.
  private static let cuts = [
    ("isolate", "leader"), ("one-way", "random"), ("isolate", "random"), ("one-way", "leader"),
  ]

  private static func flappingSteps(electing: Bool) -> [String] {
    var steps: [String] = []
    func add(_ beginning: String, _ fault: String) { steps.append("  - {\(beginning), \(fault)}") }
    func killLeader() {
      add("after: 3s..4s", "fault: kill, target: leader")
      add("after: 2s..4s", "fault: start, target: step \(steps.count - 1)")
    }
    for round in 0..<12 {
      let (fault, target) = cuts[round % cuts.count]
      add(round == 0 ? "at: 6s..8s" : "after: 3s..5s", "fault: \(fault), target: \(target)")
      add("after: 7s..9s", "fault: heal")
      switch round % cuts.count {
      case 1:
        add("after: 2s..4s", "fault: slow-links, target: random, conditions: {delay: 80ms}")
        add("after: 3s..5s", "fault: heal")
      case 2: add("after: 3s..4s", "fault: reset-clients, target: random")
      case 3 where electing && round < 11:
        killLeader()
        // Who has just come back leads nothing, so that every queue moves.
        add(
          "after: 25s..27s",
          "fault: transfer-leader, queues: quorum, target: step \(steps.count - 2)")
      default: break
      }
    }
    killLeader()
    return steps
  }
}
