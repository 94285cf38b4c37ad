extension ScenarioLibrary {
  /// They need RabbitMQ, libfaketime or root, so they run only when they are named.
  static let machineFaults = [
    """
    name: clock-skew
    summary: Move the leader's clock forward, strobe all clocks, then move another one back.
    tail: 8s
    steps:
      - {at: 4s..5s, fault: clock-jump, target: leader}
      - {after: 8s, fault: heal}
      - {after: 3s, fault: clock-strobe, target: all}
      - {after: 8s, fault: heal}
      - {after: 3s, fault: clock-jump, target: random, direction: backward}
      - {after: 8s, fault: heal}
    expect: "quorum:valid"
    """,
    """
    name: corrupt-one
    summary: Kill the quorum leader's node, flip bits in its files, and start it.
    # Consumers are slower than publishers, so the files hold messages. The only copy of a classic
    # queue stays intact on n1.
    workload: {name: queue, set: {publish-interval: 20ms, hold: 40ms}}
    tail: 20s
    steps:
      - {at: 2s, fault: transfer-leader, queues: quorum, target: n2}
      - {at: 8s..10s, fault: corrupt-file, target: n2}
      - {after: 3s, fault: start, target: n2}
    expect: "quorum:valid"
    """,
    """
    name: packet-loss
    summary: Drop 5 % of the packets between the leader's node and the others for 20 s.
    tail: 8s
    steps:
      - {at: 4s..5s, fault: slow-links, target: leader, conditions: {loss: 5%}}
      - {after: 20s, fault: heal}
    expect: "quorum:valid"
    """,
  ]
}
