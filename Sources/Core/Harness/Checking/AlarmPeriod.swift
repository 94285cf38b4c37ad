package import CanonicalJSON
package import Operations

/// A time in which a node logged a memory or disk alarm of its own; an entry of alarms.json.
package struct AlarmPeriod: Hashable, Sendable {
  package var node: NodeID
  /// In Unix nanoseconds, by the node's clock.
  package var from: Int64
  /// `Int64.max` if the alarm outlasted the run.
  package var until: Int64

  package init(node: NodeID, from: Int64, until: Int64 = .max) {
    self.node = node
    self.from = from
    self.until = until
  }

  fileprivate static let codec = JSONCodec<Self>.object { field in
    let time = JSONCodec<Int64>.integer(in: 0...Int64.max)
    return try AlarmPeriod(
      node: NodeID(field("node", \.node.rawValue, .integer(in: 1...UInt32.max))),
      from: field("from_unix_ns", \.from, time), until: field("until_unix_ns", \.until, time))
  }
}

/// What the logs of a run's nodes say about alarms: alarms.json.
package struct AlarmLog: Hashable, Sendable {
  package var periods: [AlarmPeriod]
  /// Whether the whole log of every node was read, so that there was no other alarm.
  package var isComplete: Bool

  package init(_ periods: [AlarmPeriod] = [], isComplete: Bool = false) {
    self.periods = periods
    self.isComplete = isComplete
  }

  package static let codec = JSONCodec<Self>.object(StoredFormat("stoat-alarms")) { field in
    try AlarmLog(
      field("alarms", \.periods, .list(AlarmPeriod.codec)),
      isComplete: field("complete", \.isComplete, .bool, ifMissing: false))
  }
}
