extension ScenarioLibrary {
  /// What happens between clients and nodes.
  static let clientFaults = [
    """
    name: reset-clients
    summary: Reset client connections while publishes are unconfirmed.
    # Slow links around the leader delay confirms, so that some are always outstanding.
    tail: 12s
    steps:
      - at: 6s..8s
        fault: slow-links
        target: leader
        conditions: {delay: 150ms, jitter: 50ms}
      - after: 1500ms
        fault: reset-clients
        target: leader
      - after: 5s
        fault: reset-clients
        target: all
      - after: 5s
        fault: heal
    expect: "quorum:valid"
    """,
    """
    name: cut-clients
    summary: Partition the leader's node from its clients for 14 s.
    tail: 12s
    steps:
      - at: 8s..10s
        fault: cut-clients
        target: leader
      - after: 14s
        fault: heal
    expect: "quorum:valid"
    """,
  ]

  /// Every connection meets each of its faults, wherever it goes.
  static let application = """
    name: application
    summary: For --app. Fail each program at every protocol point, and restart each node.
    nodes: 3
    tail: 8s
    steps:
      - at: 5s
        fault: protocol-faults
      - when: step 0 proved
        delay: 1s
        within: 30m
        fault: cut-clients
        target: all
      - after: 4s
        fault: reset-clients
        target: all
      - after: 500ms
        fault: heal
      - after: 6s
        fault: restart
        target: n1
      - when: step 4 proved
        delay: 4s
        within: 32m
        fault: restart
        target: n2
      - when: step 5 proved
        delay: 4s
        within: 32m
        fault: restart
        target: n3
    """
}
