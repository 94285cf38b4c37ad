package import Environment
package import Harness
package import Operations

/// One Erlang process of a node.
package struct InnerProcess: Hashable, Sendable {
  /// Such as `<0.512.0>`.
  package let id: String
  /// The place of its queue among those that were asked for; nil if it belongs to none.
  package let queue: Int?
  /// Whether it is part of a client's connection.
  package var servesClient = false

  package init(id: String, queue: Int?) { (self.id, self.queue) = (id, queue) }
}

/// A system in whose nodes single processes can be killed. Queues are given by name.
package protocol ProcessCrashes: System {
  /// The processes of this kind on a node, without those that were killed so recently that their
  /// supervisor could give up.
  func victims(_ kind: ErlangProcess, of queues: [String], on node: NodeID)
    async throws(SystemFailure) -> [InnerProcess]
  /// Kills the victim at `choice`, modulo their number, and returns it once it has exited as
  /// killed. Nil if there is none.
  func crash(_ kind: ErlangProcess, of queues: [String], on node: NodeID, choice: UInt32)
    async throws(SystemFailure) -> InnerProcess?
}
