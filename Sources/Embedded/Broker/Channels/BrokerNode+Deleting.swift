import AMQPServer
import Environment

/// `queue.delete` with `if-empty` or `if-unused`, as it travels to the home of a plain queue.
struct ConditionalDelete: Sendable {
  /// What the home answers.
  enum Outcome: UInt8, Sendable {
    case deleted, notEmpty, inUse
    /// The home cannot check the conditions.
    case unavailable
  }

  var id: UInt64
  var queue: UInt32
  var ifEmpty: Bool
  var ifUnused: Bool
}

/// A conditional delete that a client of this node waits for.
struct PendingDelete: Sendable {
  var id: UInt64
  var question: Question
  var queue: ResourceName
  var home: UInt32
  var deadline: Instant
}

/// `queue.delete`. Only a queue's home can check a condition and keep it true until the queue is
/// gone, so the home submits a conditional delete itself.
extension BrokerNode {
  mutating func deleteQueue(
    _ name: String, ifUnused: Bool, ifEmpty: Bool, _ question: Question
  ) throws(Refusal) {
    guard let queue = metadata.catalogue.queue(named: name) else {
      return answer(question, .count(0))
    }
    try queue.checkAccess(of: identity(of: question))
    guard ifUnused || ifEmpty else { return count(queue, .delete(queue: queue.id), question) }
    let resource = ResourceName.queue(name, in: "/")
    if queue.type == .quorum, ifUnused { throw .deletesQuorumQueueIfUnused(resource) }
    if queue.type == .quorum { throw .deletesQuorumQueueIfEmpty(resource) }
    guard let home = leader(of: queue.id) else { throw homeIsDown(name, on: queue.nodes[0]) }
    let id = newNumber()
    let deadline = now + CatalogueChange.timeout
    sessions.pendingDeletes.append(
      PendingDelete(id: id, question: question, queue: resource, home: home, deadline: deadline))
    let request = ConditionalDelete(id: id, queue: queue.id, ifEmpty: ifEmpty, ifUnused: ifUnused)
    post(.delete(request), to: home)
  }

  /// Handles a conditional delete at the queue's home.
  mutating func handleDelete(_ request: ConditionalDelete, from node: UInt32) {
    guard metadata.isReady, let place = hosted.homes.place(of: request.queue) else {
      let isGone = metadata.isReady && request.queue <= metadata.catalogue.lastQueue
      return reply(isGone ? .deleted : .unavailable, to: request, of: node)
    }
    let messages = hosted.homes[place].queue.readyCount
    if request.ifEmpty, messages > 0 { return reply(.notEmpty, to: request, of: node) }
    if request.ifUnused, hosted.homes[place].queue.consumerCount > 0 {
      return reply(.inUse, to: request, of: node)
    }
    hosted.homes[place].isBeingDeleted = true
    change(
      .removeQueues([request.queue]),
      then: .deletedFor(node: node, request: request.id, count: UInt32(clamping: messages)))
  }

  private mutating func reply(
    _ outcome: ConditionalDelete.Outcome, to request: ConditionalDelete, of node: UInt32
  ) {
    post(.deleteResult(request: request.id, outcome, messages: 0), to: node)
  }

  /// Answers the client of a conditional delete.
  mutating func finishDelete(_ id: UInt64, _ outcome: ConditionalDelete.Outcome, messages: UInt32) {
    guard let place = sessions.pendingDeletes.firstIndex(where: { $0.id == id }) else { return }
    let delete = sessions.pendingDeletes.remove(at: place)
    switch outcome {
    case .deleted: answer(delete.question, .count(messages))
    case .notEmpty: refuse(delete.question, .notEmpty(delete.queue))
    case .inUse: refuse(delete.question, .inUse(delete.queue))
    case .unavailable:
      refuse(
        delete.question, .homeIsDown(delete.queue, node: metadata.catalogue.name(of: delete.home)))
    }
  }

  mutating func expireDeletes() {
    let now = self.now
    for delete in sessions.pendingDeletes where delete.deadline <= now {
      refuse(delete.question, .noMajority)
    }
    sessions.pendingDeletes.removeAll { $0.deadline <= now }
  }
}
