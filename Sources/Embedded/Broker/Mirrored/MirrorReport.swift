package import Mirroring

/// One node's view of a queue that is or has been mirrored.
package struct MirrorReport: Hashable, Sendable {
  /// The queue's name.
  package var queue: String
  /// This node's role.
  package var role: MirrorRole
  /// Nil while no master can be reached.
  package var master: String?
  /// Oldest first.
  package var mirrors: [String]
  /// The mirrors that hold all of the master's messages.
  package var synchronised: [String]
  /// The ready and unacknowledged messages of this node's replica.
  package var messageCount: Int
  /// The master and mirrors of the view that this node stores, reachable or not.
  package var members: [String]
  /// Whether this node is the master, and is synchronising mirrors.
  package var isSyncing: Bool
}

/// What a replica of a mirrored queue did, for a checker that attributes losses to their causes.
package struct MirrorNotice: Hashable, Sendable {
  /// What happened.
  package enum Kind: Hashable, Sendable {
    /// The master added a publish to its queue.
    case enqueued(body: [UInt8])
    /// The master removed a message that was acknowledged, dropped or purged.
    case removed(body: [UInt8])
    /// A mirror started with so many messages.
    case joined(holding: Int)
    /// A mirror became the master without `missing` messages. Candidates are oldest first.
    case promoted(missing: Int, candidates: [MirrorCandidate])
    /// A stopped replica became the master with its stored messages.
    case recovered
    case discarded(DiscardReason, bodies: [[UInt8]])
    /// The master lost a mirror. With none remaining it confirms alone.
    case mirrorLost(node: UInt32, remaining: Int)
  }

  /// The queue's name.
  package var queue: String
  /// What happened.
  package var kind: Kind
}
