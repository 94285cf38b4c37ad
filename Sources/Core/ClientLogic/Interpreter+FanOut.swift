import Environment
package import Harness
package import Operations

/// Which publishers of a history stand for one publisher on the wire.
///
/// A fan-out publish is recorded once per bound queue: by the original publisher for the first
/// queue, and by one copy of that publisher for each other queue. A copy has no connection. Its
/// sessions, operations and outcomes repeat the original's, so checkers see ordinary queues.
package struct FanOutCopies: Hashable, Sendable {
  /// By client: its copies. The operation of copy k has the original's number plus k + 1.
  private var copies: [[ClientDescription]]

  /// Nil if no client publishes to the exchange.
  package init?(_ clients: [ClientPlan]) {
    guard clients.contains(where: { $0.original != nil }) else { return nil }
    copies = Array(repeating: [], count: clients.count)
    for client in clients {
      guard let original = client.original else { continue }
      copies[Int(original.rawValue)].append(client.description)
    }
  }

  subscript(client: ClientID) -> [ClientDescription] {
    let index = Int(client.rawValue)
    return index < copies.count ? copies[index] : []
  }

  /// The id under which the history knows a message from the wire in this queue.
  package func message(_ message: MessageID, in queue: QueueID) -> MessageID {
    guard let copy = self[message.client].first(where: { $0.queue == queue }) else {
      return message
    }
    return MessageID(client: copy.id, sequence: message.sequence)
  }

  /// An event of a session, with messages as `queue` knows them and operations moved by `offset`.
  func event(_ event: SessionEvent, in queue: QueueID, offset: UInt32) -> SessionEvent {
    switch event {
    case .written(let operation, let incarnation, let sequence):
      let moved = OperationID(operation.rawValue + offset)
      return .written(moved, incarnation: incarnation, sequence: sequence)
    case .completed(let operation, .message(let incarnation, var receipt)):
      receipt.message = message(receipt.message, in: queue)
      let moved = OperationID(operation.rawValue + offset)
      return .completed(moved, .message(incarnation: incarnation, receipt))
    case .completed(let operation, let outcome):
      return .completed(OperationID(operation.rawValue + offset), outcome)
    case .delivered(let incarnation, var receipt):
      receipt.message = message(receipt.message, in: queue)
      return .delivered(incarnation: incarnation, receipt)
    case .returned(let incarnation, let returned):
      return .returned(incarnation: incarnation, message(returned, in: queue))
    default: return event
    }
  }
}

extension Interpreter {
  /// Takes an event of a session in a fan-out run, for its client and for each copy.
  mutating func receive(
    _ event: SessionEvent, of client: ClientID, copying fanOut: FanOutCopies, at now: Instant,
    into actions: inout [Action]
  ) {
    // The copies come first: the original may publish again as soon as it has the event.
    for (place, copy) in fanOut[client].enumerated() {
      let copied = fanOut.event(event, in: copy.queue, offset: UInt32(place + 1))
      receive(copied, of: copy.id, at: now, into: &actions)
    }
    let queue = clients[Int(client.rawValue)].description.queue
    receive(fanOut.event(event, in: queue, offset: 0), of: client, at: now, into: &actions)
  }

  /// Records the copies of a publish that was just invoked; returns whether there are any.
  mutating func invokeCopies(
    of message: MessageID, due: Instant?, at now: Instant, into actions: inout [Action]
  ) -> Bool {
    guard let copies = fanOut?[message.client], !copies.isEmpty else { return false }
    for copy in copies {
      let index = Int(copy.id.rawValue)
      let copied = MessageID(client: copy.id, sequence: message.sequence)
      clients[index].outstanding += 1
      _ = invoke(.publish(copied), by: index, due: due, at: now, into: &actions)
    }
    return true
  }
}

/// The session of a publisher's copy, which never connects and is given no command.
final class CopiedSession: BrokerSession {
  func start() {}
  func stop() {}

  func submit(_ command: SessionCommand) {
    preconditionFailure("only the original of a fan-out publisher sends commands")
  }
}
