/// What a `MirrorGroup` asks its node to do, in order.
package enum MirrorAction: Hashable, Sendable {
  case send(MirrorMessage, to: UInt32)
  /// Send once all earlier writes are durable.
  case sendWhenDurable(MirrorMessage, to: UInt32)
  /// Store the status in place of the previous one.
  case writeStatus(MirrorStatus)
  /// Store a persistent message.
  case write(MirroredMessage)
  /// Erase the stored messages with these numbers.
  case erase(ClosedRange<UInt64>)
  /// Confirm to the channel; a persistent message once all earlier writes are durable.
  case confirm(PublishID, isPersistent: Bool)
  /// Tell the channel not to wait for this replica.
  case decline(PublishID)
  /// Start serving the queue with these messages, which are already stored, and then enqueue the
  /// buffered publishes. All count as redelivered.
  case serve([MirroredMessage], buffered: [ChannelCopy])
  case event(MirrorEvent)
}

/// What a log reader or a checker needs to explain a loss.
package enum MirrorEvent: Hashable, Sendable {
  /// This mirror became the master without `missing` messages. Candidates are oldest first.
  case promoted(missing: Int, candidates: [MirrorCandidate])
  /// No replica was running, and this one became the master with its stored messages.
  case recovered
  case discarded(DiscardReason, [MirroredMessage])
  /// This node became a mirror that holds `depth` messages and lacks `missing`.
  case joined(master: UInt32, depth: Int, missing: Int)
  /// The master lost a mirror. With none remaining it confirms alone.
  case mirrorLost(node: UInt32, remaining: Int)
  case syncStarted(mirrors: [UInt32], messages: Int)
  case syncEnded(isComplete: Bool)
}

/// Why a replica discarded messages.
package enum DiscardReason: Hashable, Sendable {
  /// A former mirror restarted and found a master.
  case rejoin
  /// A former master restarted and found another master.
  case superseded
  /// A synchronisation began, or was interrupted.
  case sync
  /// The master dropped this mirror.
  case dropped
  /// The other replicas went on without this mirror.
  case excluded
  /// `ha-promote-on-failure` forbade the promotion.
  case notPromoted
  /// The master moved to a synchronised mirror.
  case handedOver
  /// The promoted mirror lacks these messages.
  case unknownToMaster
}

/// A mirror that took part in a promotion.
package struct MirrorCandidate: Hashable, Sendable {
  /// Its node.
  package var node: UInt32
  /// Whether it held all of the master's messages.
  package var isSynchronised: Bool
}

/// Bugs that a group has on purpose, to test the checkers.
package struct PlantedMirrorBugs: OptionSet, Hashable, Sendable {
  /// The set as a number.
  package let rawValue: UInt8

  /// A set.
  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  /// M13: the youngest mirror is promoted, whatever `ha-promote-on-failure` says.
  package static let promoteYoungest = Self(rawValue: 1 << 0)
  /// M14: a replica keeps its old messages when it rejoins.
  package static let keepOnRejoin = Self(rawValue: 1 << 1)
  /// M15: a promoted mirror confirms its buffered publishes without enqueuing them.
  package static let dropBufferedPublishes = Self(rawValue: 1 << 2)
  /// The messages of a synchronisation are not written.
  package static let syncNotStored = Self(rawValue: 1 << 3)
  /// A promotion forgets which publishes were handled.
  package static let promotionDuplicates = Self(rawValue: 1 << 4)
  /// A restarted replica does not wait for the members of its last view.
  package static let earlyRecovery = Self(rawValue: 1 << 5)
}
