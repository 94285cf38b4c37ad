/// What a replica of a mirrored queue did, for a checker that attributes losses to their causes.
///
/// A message is given as its stored payload, which ends with its body.
package struct MirrorEvent: Sendable {
  /// What happened.
  package enum Kind: Sendable {
    /// The master added a publish to its queue.
    case enqueued([UInt8])
    /// The master removed a message that a consumer acknowledged, or received with auto-ack.
    case acknowledged([UInt8])
    /// The master removed a message that expired, overflowed, was rejected or was purged.
    case dropped([UInt8])
    /// A channel confirmed a publish that no replica received. This broker nacks those.
    case unroutable([UInt8])
    /// A mirror started with so many messages.
    case joined(depth: Int)
    /// A mirror emptied itself for a synchronisation.
    case purgedForSync
    /// A mirror became the master. The candidates include it, and are oldest first.
    case promoted(wasSynchronised: Bool, candidates: [String])
    /// A replica ended and discarded its messages.
    case discarded
  }

  /// The queue's name.
  package var queue: String
  /// What happened.
  package var kind: Kind

  /// An event.
  package init(queue: String, kind: Kind) {
    self.queue = queue
    self.kind = kind
  }
}

/// A running master or mirror, as it sees itself.
package struct MirroredReplicaReport: Sendable {
  /// The queue's name.
  package var queue: String
  /// Whether it is the master.
  package var isMaster: Bool
  /// The master that it follows; nil during a promotion.
  package var master: String?
  /// The mirrors of its view, oldest first.
  package var mirrors: [String]
  /// Whether it holds all of the master's messages.
  package var isSynchronised: Bool
}
