extension ScenarioLibrary {
  /// Each scenario aims at rules of the protocol. The steps name their nodes, and rely on n1
  /// leading at first, so that every queue of a run gets into the same situation.
  static let replicationSuite = [
    """
    name: deposed-leader
    summary: A lagging follower stands for election, then a former leader with a longer, older log.
    exercises: [lagging-candidate, longer-older-log, stale-leader, log-matching]
    # A queue that runs empty takes a snapshot, which would replace the log that is to be repaired.
    workload: {name: queue, set: {publish-interval: 250ms, prefetch: 2, hold: 650ms}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      # Only n1 keeps its clients, so its log grows fastest. n2 lags, and asks n3 for a vote, before
      # and after n3 learns that the missing entries are committed.
      - {at: 3s..4s, fault: cut-clients, target: [n2, n3]}
      - {after: 0s, fault: slow-links, target: n1, conditions: {delay: 600ms}}
      - {after: 2s, fault: cut-link, target: [n1, n2]}
      - {after: 600ms, fault: reset-links, target: [n1, n2], peers: targets}
      - {after: 1s, fault: heal, step: 1}
      # n3 takes over. n1 returns, but at first it reaches only n2.
      - {after: 5500ms, fault: cut-link, target: [n1, n3]}
      - {after: 500ms, fault: reset-links, target: [n1, n3], peers: targets}
      - {after: 6s, fault: heal, step: 2}
      # n3's log outgrows n1's before they meet, which avoids the known bug outdated-ack.
      - {after: 13s, fault: heal, step: 0}
      - {after: 7s, fault: heal}
      # The repaired log must survive a crash. The restart also ends a partition of Mnesia.
      - {after: 6s, fault: kill, target: [n1, n2]}
      - {after: 1s, fault: start, target: [n1, n2]}
    """,
    """
    name: split-vote
    summary: Two candidates ask the same voters in one term, and a voter then restarts.
    exercises: [one-vote, durable-vote]
    nodes: 5
    workload: {name: queue, set: {publish-interval: 400ms, prefetch: 2, hold: 1s}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      # Only n2 and n3 notice the leader's death, and both stand before any answer reaches them.
      - {at: 4s..5s, fault: slow-links, target: n2, conditions: {delay: 700ms}}
      - {after: 0s, fault: slow-links, target: n3, conditions: {delay: 700ms}}
      - {after: 3s, fault: cut-link, target: [n1, n4]}
      - {after: 0s, fault: cut-link, target: [n1, n5]}
      - {after: 2s, fault: kill, target: n1}
      - {after: 4500ms, fault: kill, target: [n2, n4]}
      - {after: 1s, fault: heal}
      - {after: 1s, fault: start, target: [n1, n2, n4]}
    """,
    """
    name: unsynced-majority
    summary: Cut all power while two disks are slow, and start the only synced copy last.
    exercises: [durable-commit]
    workload: {name: queue, set: {publish-interval: 250ms, prefetch: 2, hold: 650ms}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      # Mnesia lets no node boot before n3 does, so a slower boot must keep n3 out of the election.
      - {at: 4s..5s, fault: slow-disk, target: n3, sync-delay: 400ms}
      - {after: 0s, fault: slow-disk, target: [n1, n2], sync-delay: 3s}
      - {after: 8s, fault: power-loss, target: all}
      - {after: 1s, fault: heal, step: 1}
      - {after: 1s, fault: start, target: [n1, n2]}
      - {after: 12s, fault: start, target: n3}
      - {when: step 4 proved, delay: 3s, within: 150s, fault: heal, step: 0}
      # A majority also loses the writes that were waiting for the disk, but keeps running.
      - when: step 5 proved
        delay: 6s
        within: 180s
        fault: slow-disk
        target: [n1, n2]
        sync-delay: 1s
      - {after: 2s, fault: crash-log-writer, target: n1}
      - {after: 0s, fault: crash-log-writer, target: n2}
      - {after: 1s, fault: heal, step: 7}
    """,
    """
    name: snapshot-unacked
    summary: Take snapshots over unacked and requeued messages, then send a snapshot and restart.
    exercises: [snapshot-install, snapshot-unacked, snapshot-requeued, lost-consumer]
    nodes: 4
    workload: {name: queue, set: {publish-interval: 250ms, prefetch: 12, hold: 1500ms}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      - {at: 4s..5s, fault: kill, target: n3}
      # n3 will learn of this change only from the snapshot.
      - {after: 2s, fault: remove-member, target: n4}
      # n2's consumers use up their credit, so the messages of the others stay requeued.
      - {when: step 1 proved, delay: 1s, within: 90s, fault: cut-clients, target: n2}
      - {after: 4s, fault: cut-clients, target: [n1, n4]}
      - {after: 300ms, fault: reset-clients, target: [n1, n4]}
      - {after: 700ms, fault: checkpoint, target: [n1, n2]}
      # n2's consumers hold their messages while the others work past the checkpoint.
      - {when: step 5 proved, within: 120s, fault: heal, step: 3}
      - {after: 5s, fault: reset-clients, target: n2}
      - {after: 500ms, fault: heal}
      - {after: 5s, fault: start, target: n3}
      # n1 restarts from a checkpoint that it took while entries were in flight.
      - when: step 9 proved
        delay: 5s
        within: 200s
        fault: slow-links
        target: n1
        conditions: {delay: 200ms}
      - {after: 2s, fault: checkpoint, target: n1}
      - {when: step 11 proved, delay: 2s, within: 220s, fault: kill, target: n1}
      - {after: 500ms, fault: heal}
      - {after: 500ms, fault: start, target: n1}
    """,
    """
    name: changed-members
    summary: Add a member that outruns a voter, then shrink to two members and crash both.
    exercises: [changed-members, non-voter]
    workload:
      name: requeue
      set: {publish-interval: 250ms, consumers-per-node: 1, prefetch: 3, hold: 300ms}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      - {at: 3s..4s, fault: remove-member, target: n3}
      - when: step 0 proved
        within: 90s
        fault: slow-links
        target: n2
        conditions: {delay: 350ms}
      - {when: step 1 proved, within: 100s, fault: add-member, target: n3}
      - {when: step 2 proved, delay: 1s, within: 150s, fault: heal}
      - {after: 2s, fault: remove-member, target: n1}
      - {when: step 4 proved, delay: 6s, within: 200s, fault: kill, target: [n2, n3]}
      - {after: 1s, fault: start, target: [n2, n3]}
    """,
    """
    name: no-local-replica
    summary: Lose publishes, confirms and deliveries between nodes, one of which has no replica.
    exercises: [no-local-replica, publish-gap]
    nodes: 4
    group-size: 3
    workload: {name: queue, set: {publish-interval: 250ms, prefetch: 2, hold: 50ms}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      # The broker chooses the node without a replica, so each takes its turn.
      - {at: 4s..5s, fault: cut-link, target: [n1, n2]}
      - {after: 2s, fault: reset-links, target: [n1, n2], peers: targets}
      - {after: 500ms, fault: heal}
      - {after: 5s, fault: cut-link, target: [n1, n3]}
      - {after: 2s, fault: reset-links, target: [n1, n3], peers: targets}
      - {after: 500ms, fault: heal}
      - {after: 5s, fault: cut-link, target: [n1, n4]}
      - {after: 2s, fault: reset-links, target: [n1, n4], peers: targets}
      # With an optional step, Stoat restarts the nodes that Mnesia leaves partitioned.
      - {after: 500ms, fault: heal, optional: true}
    """,
    """
    name: failovers
    summary: Kill the leader with a backlog and confirms in flight; later, kill its two peers.
    exercises: [mirror-promotion, mirror-sync, inherited-entries, duplicate-resend, lost-consumer]
    include-mirrored: true
    workload: {name: queue, set: {publish-interval: 250ms, prefetch: 3, hold: 1s}}
    queues: 3
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    steps:
      - {at: 12s..13s, fault: slow-links, target: n1, conditions: {delay: 500ms}}
      - {after: 3s, fault: kill, target: n1}
      - {after: 2s, fault: heal}
      - {after: 3s, fault: start, target: n1}
      - {when: step 3 proved, delay: 6s, within: 120s, fault: kill, target: n3}
      - {after: 3s, fault: kill, target: n2}
      - {after: 3s, fault: start, target: [n2, n3]}
    """,
  ]
}
