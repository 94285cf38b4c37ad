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
    /// It reached other queues during a fault, and may never have been routed to this one.
    case possiblyNotRouted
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

  package var queue: QueueID
  /// Messages that a consumer acked or discarded, or that every final read of a stream found.
  package var delivered = 0
  package var missing: [Entry] = []

  package init(queue: QueueID) {
    self.queue = queue
  }
}
