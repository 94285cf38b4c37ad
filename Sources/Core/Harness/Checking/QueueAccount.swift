package import Operations

/// What became of every confirmed message that one queue of a history owed.
///
/// The account of a template also covers the queues that were churned or bound with its settings.
/// A routed message counts once for each queue that owed it.
package struct QueueAccount: Hashable, Sendable {
  /// The queue that owed a message.
  package enum Destination: Hashable, Sendable {
    /// The queue of the header, or a dead-letter queue behind it.
    case own
    /// A churned queue. The `sequence` of the message is the number that its client gave it.
    case churned(node: NodeID, number: Int)
    /// A queue of the routing workload, by the number of its client.
    case bound(number: Int)
  }

  /// Why a confirmed message is neither known to be lost nor known to be dropped.
  package enum Cause: Hashable, Sendable {
    /// Its queue was never confirmed empty, or never read to its end.
    case notDrained
    /// An indeterminate dequeue or an unidentifiable delivery may have been this message.
    case possiblyTaken
    /// The exemption could explain it, but has no evidence.
    case possiblyDropped(Exemption)
    /// No checker placed it.
    case noRule
  }

  /// Where a confirmed message is placed that no consumer finished with.
  package enum Placement: Hashable, Sendable {
    case dropped(Exemption)
    case lost
    case unaccounted(Cause)
  }

  /// One confirmed message that no consumer finished with.
  package struct Entry: Hashable, Sendable {
    package var message: MessageID
    package var destination: Destination
    package var placement: Placement

    package init(_ message: MessageID, in destination: Destination = .own, _ placement: Placement) {
      self.message = message
      self.destination = destination
      self.placement = placement
    }
  }

  /// One routed message in one queue.
  package struct Copy: Hashable, Sendable {
    package var message: MessageID
    package var destination: Destination

    package init(_ message: MessageID, in destination: Destination) {
      self.message = message
      self.destination = destination
    }
  }

  package var queue: QueueID
  /// Messages that a consumer acked or discarded, or that every final read of a stream found.
  package var delivered = 0
  package var missing: [Entry] = []
  /// The copies of routed messages that a queue did not receive, and may not have owed: its binding
  /// was uncertain, or it may have been out of reach. They do not count as confirmed.
  package var undecided: [Copy] = []
  /// How many confirms it covers. A routed message has one, however many queues owed it.
  package var confirms = 0
  /// The first losses of churned and bound queues; the ledger reports those of the queue itself.
  package var witnesses: [Witness] = []

  package init(queue: QueueID) {
    self.queue = queue
  }

  package var confirmed: Int { delivered + missing.count }

  /// The cause of each unaccounted message.
  package var unaccounted: [Cause] {
    missing.compactMap { if case .unaccounted(let cause) = $0.placement { cause } else { nil } }
  }

  package mutating func add(_ other: QueueAccount) {
    delivered += other.delivered
    missing += other.missing
    undecided += other.undecided
    confirms += other.confirms
    witnesses += other.witnesses
  }
}

// `MeasureName` is public and gains no cases. A queue has these figures only above zero.
extension MeasureKey {
  /// Confirmed messages that are not known to be delivered, dropped or lost.
  package static let unaccounted = MeasureKey.other("unaccounted")
  /// Confirms that arrived after the deadline of their publish.
  package static let lateConfirms = MeasureKey.other("late-confirms")
  /// Routed copies that a queue did not receive, and may not have owed.
  package static let undecidedCopies = MeasureKey.other("undecided-copies")
}

extension MeasureKey {
  /// How often the history shows the sign of one of a queue's behaviours.
  package static func occurrences(ofBehaviour name: String) -> MeasureKey {
    .other("behaviour-" + name)
  }
}
