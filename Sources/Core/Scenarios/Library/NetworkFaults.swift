extension ScenarioLibrary {
  /// What happens to the links between three nodes.
  static let networkFaults = [
    """
    name: one-way
    summary: Block traffic from the leader's node for 14 s, heal, kill and restart it.
    partition-handling: ignore
    tail: 12s
    steps:
      - at: 8s..10s
        fault: one-way
        target: leader
      - after: 14s..15s
        fault: heal
      - after: 3s
        fault: kill
        target: step 0
      - after: 4s
        fault: start
        target: step 0
    expect: "quorum:valid"
    """,
    """
    name: slow-links
    summary: Add delay, jitter, stalls and a bandwidth limit to the leader's links for 20 s.
    tail: 12s
    steps:
      - at: 8s..10s
        fault: slow-links
        target: leader
        conditions:
          delay: 100ms
          jitter: 50ms
          bytes-per-second: 1000000
          stall-every: 5s
          stall-for: 1s
      - after: 20s
        fault: heal
    expect: "quorum:valid"
    """,
  ]
}
