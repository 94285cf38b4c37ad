extension ScenarioLibrary {
  /// What mirrored queues are known to lose confirmed messages in.
  static let losingFaults = [
    """
    name: losing
    summary: Isolate the leader's node, heal, kill and restart it.
    # The isolated master drops its mirrors after the net tick and then confirms alone. Those
    # messages are discarded when its node rejoins.
    partition-handling: ignore
    net-tick: 5s
    tail: 12s
    steps:
      - at: 8s..10s
        fault: isolate
        target: leader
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
    name: split-brain
    summary: Isolate the leader, heal, kill and restart it, with pushed and polled queues.
    # The faults of losing, with consumers that subscribe and others that poll. Publishers outpace
    # consumers, so the isolated master has a backlog to lose. The load is long enough to test the
    # 60 s outage limit, and continues until the restarted node confirms publishes.
    partition-handling: ignore
    net-tick: 5s
    include-mirrored: true
    workload: {name: push-poll, set: {publish-interval: 60ms, hold: 100ms}}
    load: 62s
    extend-load: 120s
    steps:
      - at: 8s..10s
        fault: isolate
        target: leader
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
    name: late-mirror
    summary: Mirror a queue that has a backlog, kill the leader before its mirrors synchronise.
    # The mirrors receive only new messages, so one is promoted without the backlog. Publishers
    # outpace consumers: about 300 messages are ready when the policy changes.
    mirroring: {replicas: 1, sync: manual, promote: always}
    workload: {name: queue, set: {publish-interval: 30ms, hold: 80ms}}
    tail: 12s
    steps:
      - at: 5s..6s
        fault: set-mirroring
        mirroring: {replicas: 0, sync: manual, promote: always}
      - after: 1500ms
        fault: kill
        target: leader
      - after: 4s
        fault: start
        target: step 1
    expect: "mirrored:lost>0 quorum:valid"
    """,
    """
    name: autoheal
    summary: Isolate the leader's node under autoheal, then heal.
    # After the heal the losing side restarts and discards the messages that only it confirmed.
    partition-handling: autoheal
    tail: 20s
    steps:
      - at: 8s..10s
        fault: isolate
        target: leader
      - after: 25s
        fault: heal
    expect: "quorum:valid"
    """,
    """
    name: pause-minority
    summary: Isolate the leader's node under pause_minority, then heal.
    # Channels that have already sent a confirm stop confirming; see reconnect-minority.
    partition-handling: pause_minority
    tail: 20s
    steps:
      - at: 8s..10s
        fault: isolate
        target: leader
      - after: 20s
        fault: heal
    expect: "quorum:valid"
    """,
    """
    name: reconnect-minority
    summary: Isolate the leader's node under pause_minority, reconnect its clients, heal.
    # A channel that has sent no confirm yet confirms all its publishes when the last peer is lost.
    partition-handling: pause_minority
    tail: 20s
    steps:
      - at: 8s..10s
        fault: isolate
        target: leader
      - after: 1500ms
        fault: reset-clients
        target: leader
      - after: 18s
        fault: heal
    expect: "mirrored:lost>0 quorum:valid"
    """,
  ]
}
