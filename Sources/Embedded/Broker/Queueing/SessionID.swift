/// A channel of a client, as queues on any node know it.
///
/// An identity is used once: a node gives its channels numbers that never come back, not even
/// after a restart.
package struct SessionID: Hashable, Comparable, Sendable {
  /// The node that the client is connected to.
  package var node: UInt32
  /// The channel's number among all that the node ever had.
  package var number: UInt64

  /// The channel `number` of `node`.
  package init(node: UInt32, number: UInt64) {
    self.node = node
    self.number = number
  }

  /// By node, so that the sessions of one node lie side by side.
  package static func < (lhs: SessionID, rhs: SessionID) -> Bool {
    lhs.node == rhs.node ? lhs.number < rhs.number : lhs.node < rhs.node
  }
}

/// One that takes messages from a queue: a consumer, or a single get.
package struct ConsumerID: Hashable, Comparable, Sendable {
  /// The channel that it belongs to.
  package var session: SessionID
  /// Its number among all consumers and gets of the session on this queue: 1, 2, 3 and so on.
  package var number: UInt32

  /// The consumer `number` of `session`.
  package init(session: SessionID, number: UInt32) {
    self.session = session
    self.number = number
  }

  /// By session, so that the consumers of one session lie side by side.
  package static func < (lhs: ConsumerID, rhs: ConsumerID) -> Bool {
    lhs.session == rhs.session ? lhs.number < rhs.number : lhs.session < rhs.session
  }
}
