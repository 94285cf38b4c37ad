extension ScenarioLibrary {
  /// Each reproduces one bug of docs/reports/README.md. They expect nothing, because the outcome
  /// depends on the version.
  static let bugReproductions = quorumQueueBugs + mirroredQueueBugs + clusteringBugs

  static let lostDeliveries = """
    name: lost-deliveries
    summary: Reset the link between the leader and a node that has consumers but no replica.
    group-size: 1
    queues: 2
    workload: {name: queue, set: {publish-interval: 100ms, prefetch: 2, hold: 5ms}}
    require: [quorum:progress, quorum:no-orphans]
    deadlines: {drain: 25s}
    steps:
      - {at: 5s, fault: cut-link, target: [n1, n3]}
      - {after: 2s, fault: reset-links, target: [n1, n3], peers: targets}
      - {after: 500ms, fault: heal}
    """

  private static let quorumQueueBugs = [
    """
    name: uncommitted-tail
    summary: A leader behind slow links loses its host, and returns with uncommitted entries.
    workload: {name: queue, set: {publish-interval: 15ms}}
    tail: 12s
    steps:
      - {at: 4s..5s, fault: slow-links, target: leader, conditions: {delay: 1s}}
      - {after: 4s, fault: kill-host, target: step 0}
      - {after: 11s, fault: heal, step: 0}
      - {after: 1s, fault: start, target: step 0}
    """,
    """
    name: remove-during-upgrade
    summary: Remove an offline member during a rolling upgrade, then enable the feature flags.
    # The last step makes the consumers subscribe again.
    workload: {name: queue, set: {publish-interval: 100ms}}
    require: [quorum:clean-logs]
    tail: 5s
    steps:
      - {at: 5s, fault: upgrade, target: [n1, n2]}
      - {when: step 0 proved, within: 90s, delay: 3s, fault: stop, target: n3}
      - {when: step 1 proved, within: 100s, delay: 10s, fault: remove-member, target: n3}
      - {when: step 2 proved, within: 115s, delay: 2s, fault: upgrade, target: n3}
      - {when: step 3 proved, within: 150s, delay: 5s, fault: enable-feature-flags}
      - {when: step 4 proved, within: 160s, delay: 2s, fault: reset-clients, target: all}
    """,
    """
    name: same-leader-again
    summary: While one node is down, the leader is killed, restarts and is elected again.
    queues: 5
    workload: {name: queue, set: {publish-interval: 300ms, prefetch: 3, hold: 1500ms}}
    require: [quorum:no-orphans]
    tail: 5s
    steps:
      - {at: 4s..5s, fault: kill, target: n3}
      - {after: 4s, fault: kill, target: leader}
      - {after: 4s, fault: start, target: step 1}
      - {when: step 2 proved, delay: 5s, within: 80s, fault: start, target: step 0}
    """,
    """
    name: surviving-consumer
    summary: Partition a node with consumers, and transfer leadership before the heal.
    queues: 3
    workload: {name: queue, set: {publish-interval: 100ms, prefetch: 5, hold: 500ms}}
    require: [quorum:progress]
    tail: 30s
    steps:
      - {at: 5s, fault: isolate, target: n3}
      - {after: 10s, fault: transfer-leader, queues: quorum, target: n2}
      - {after: 10s, fault: heal}
    """,
    """
    name: slow-publisher
    summary: Partition a follower whose publisher sends too little to trigger a resend.
    # A channel of an affected version resends only once 32 commands are pending.
    workload: {name: queue, set: {publish-interval: 2s}}
    require: [quorum:progress]
    tail: 60s
    steps:
      - {at: 5s, fault: isolate, target: n3}
      - {after: 10s, fault: heal}
    """,
    """
    name: resubscribe
    summary: Consumers cancel and consume again under the same tag while they hold messages.
    workload:
      name: consumer-churn
      set:
        lifetime: 50ms
        hold: 100ms
        publish-interval: 20ms
        same-tag-per-mille: 1000
        cancel-per-mille: 0
        close-channel-per-mille: 0
        close-connection-per-mille: 0
        drop-connection-per-mille: 0
    require: [quorum:clean-logs]
    load: 15s
    steps: []
    """,
    """
    name: consumer-priority
    summary: A consumer of higher priority arrives while the active one requeues its messages.
    workload:
      name: single-active-consumer
      set:
        publish-interval: 150ms
        prefetch: 1
        nacked-per-mille: 500
        priorities: 2
        dropped-per-mille: 50
    require: [quorum:progress, quorum:single-active]
    load: 50s
    steps: []
    """,
  ]

  private static let mirroredQueueBugs = [
    """
    name: full-queue-failover
    summary: Kill the master of a full mirrored queue while consumers hold messages.
    workload: {name: queue, set: {prefetch: 50, hold: 2s}}
    queue-args: {x-max-length: 100}
    require: [mirrored:clean-logs]
    steps:
      - {at: 10s, fault: kill, target: leader}
      - {after: 4s, fault: start, target: step 0}
    """,
    """
    name: drain-master
    summary: Drain the master's node of a queue with one mirror and a backlog, then revive it.
    queues: 5
    mirroring: {replicas: 2, sync: automatic, promote: when-synced}
    workload: {name: queue, set: {publish-interval: 50ms, prefetch: 1, hold: 500ms}}
    tail: 8s
    steps:
      - {at: 10s, fault: drain, target: leader}
      - {after: 8s, fault: revive, target: step 0}
    """,
  ]

  private static let clusteringBugs = [
    """
    name: cut-while-resuming
    summary: Partition a paused node a second time while it resumes.
    partition-handling: pause_minority
    workload: {name: queue, set: {publish-interval: 60ms}}
    require: [cluster-recovers]
    tail: 20s
    steps:
      - {at: 5s, fault: isolate, target: n1}
      - {after: 18s, fault: heal}
      - {when: node boots, from: step 1, within: 29s, fault: isolate, target: n1, optional: true}
      - {after: 26500ms, fault: heal, optional: true}
    """,
    """
    name: reset-peers
    summary: Reset the connections between one node and its peers, which reconnect at once.
    partition-handling: pause_minority
    require: [cluster-recovers]
    tail: 30s
    steps:
      - {at: 8s, fault: reset-links, target: n3}
    """,
  ]
}
