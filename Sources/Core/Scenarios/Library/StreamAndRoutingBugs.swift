extension ScenarioLibrary {
  /// Each reproduces one bug of docs/reports/README.md.
  static let streamAndRoutingBugs = [
    """
    name: stream-resend
    summary: A stream's leader dies under channels that also publish to other destinations.
    workload: {name: queue, set: {unroutable-every: 10}}
    tail: 10s
    steps:
      - {at: 8s, fault: kill-host, target: leader of stream}
      - {after: 4s, fault: start, target: step 0}
    """,
    """
    name: stream-sequence-gap
    summary: Reset a publishing node's connection to a stream's leader, then move the leader.
    net-tick: 60s
    workload: {name: queue, set: {publish-interval: 100ms}}
    tail: 6s
    steps:
      # The stream coordinator stays on n1, and in contact with both.
      - {at: 1s, fault: transfer-leader, queues: stream, target: n2}
      # The reset discards what was sent during the cut.
      - {at: 6s, fault: cut-link, target: [n2, n3]}
      - {after: 2s, fault: reset-links, target: [n2, n3], peers: targets}
      - {after: 500ms, fault: heal}
      - {after: 8s, fault: transfer-leader, queues: stream, target: n1}
    """,
    """
    name: stream-lost-listener
    summary: Partition a follower of a stream briefly, then move the leader.
    workload: {name: queue, set: {publish-interval: 100ms}}
    deadlines: {drain: 30s}
    tail: 6s
    steps:
      - {at: 3s, fault: isolate, target: n3}
      - {after: 9s, fault: heal}
      - {after: 8s, fault: transfer-leader, queues: stream, target: n2}
    """,
    """
    name: stream-skipped-offsets
    summary: Move readers to a stream replica that lags, and delay them while it catches up.
    workload: {name: queue, set: {publish-interval: 100ms}}
    traffic: {failover: true}
    tail: 14s
    steps:
      # A reader whose offset is beyond the end of the replica starts again with `next`.
      - at: 2s
        fault: hold-at-call
        target: n3
        function: "osiris_log:init_offset_reader(next, _, 2)"
        hold-for: 9s
      - at: 3s
        fault: hold-at-call
        target: n3
        function: osiris_log:accept_chunk/2
        hold-for: 9s
      # The readers of n2 fail over to n3.
      - {at: 5s, fault: reset-clients, target: n2}
    """,
    """
    name: channel-late-reply
    summary: Let a channel start the stream coordinator, then kill the coordinator.
    nodes: 1
    workload: {name: queue, set: {publish-interval: 100ms}}
    require: [clean-logs]
    tail: 4s
    steps:
      # This kills the supervisor that restarts the coordinator, so the coordinator stays down.
      - {at: 2s, fault: crash-at-call, target: n1, function: "ra_server_proc:start_link/1"}
      - {at: 3s, fault: crash-coordinator, target: n1}
      # The channel of a new connection starts it.
      - {at: 4s, fault: reset-clients, target: n1}
      - {at: 11s, fault: crash-coordinator, target: n1}
    """,
    """
    name: stream-election
    summary: Stop the leader of a stream while readers are attached to its replicas.
    deadlines: {drain: 30s}
    tail: 10s
    steps:
      - {at: 5s, fault: stop, target: leader of stream}
      - {after: 8s, fault: start, target: step 0}
    """,
    """
    name: stream-replica-removed
    summary: Delete the stream replica from which a reader reads.
    require: [progress]
    tail: 42s
    steps:
      - {at: 5s, fault: remove-member, target: mirror of stream}
    """,
    """
    name: sibling-unbind
    summary: Add and remove overlapping bindings quickly, without faults.
    workload: {name: routing, set: {bind-interval: 200ms, route-interval: 30ms}}
    load: 20s
    steps: []
    """,
    """
    name: exclusive-partition
    summary: Partition a node whose clients stay connected to their exclusive queues.
    workload: {name: routing, set: {bind-interval: 1h}}
    tail: 5s
    steps:
      # If n3 led the metadata store, the deletion would time out.
      - {at: 1s, fault: restart, target: n3}
      - {at: 25s, fault: isolate, target: n3}
      - {after: 12s, fault: heal}
    """,
    """
    name: stream-leader-removed
    summary: Delete the replica of a stream's leader while a reader reads from it.
    require: [progress]
    tail: 42s
    steps:
      - {at: 5s, fault: remove-member, target: leader of stream}
    """,
  ]
}
