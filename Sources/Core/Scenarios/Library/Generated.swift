extension ScenarioLibrary {
  static let generated = """
    name: generated
    summary: Draw a few behaviours for each queue, and six faults with calm periods between.
    include-mirrored: true
    workload: generated
    queues: 8
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    draw-faults: 6
    steps: []
    """

  static let busyLinks = """
    name: busy-links
    summary: Give the links a small buffer, and saturate those of one node, under generated clients.
    workload: {name: generated, set: {payload-max-bytes: 16384}}
    queues: 8
    distribution-buffer-kib: 32
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 42s
    steps:
      - {at: 3s, fault: slow-links, target: n2, conditions: {bytes-per-second: 200000}}
      - {after: 10s, fault: heal}
    """

  /// The night's other partitions move leaders or end in a kill, which both make clients recover.
  static let isolatedFollower = """
    name: isolated-follower
    summary: Isolate a follower for longer than the net tick, under generated clients.
    workload: generated
    queues: 8
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 42s
    steps:
      - {at: 8s..12s, fault: isolate, target: n3}
      # After an optional step, Stoat restarts a node that Mnesia keeps partitioned.
      - {after: 10s..14s, fault: heal, optional: true}
    """
}
