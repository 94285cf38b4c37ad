/// What a dead-letter queue that witnesses drops reports.
///
/// A history has it as a `queueOperation` event, like all operations on queues that the header does
/// not list.
package enum DropReport: Hashable, Sendable {
  /// It receives the dead letters of the event's queue from now on.
  case bound
  /// The broker dead-lettered this message.
  case dropped(MessageID)
}

extension BrokerEvent {
  package init(_ report: DropReport, on node: NodeID, of queue: QueueID) {
    var operation = ChurnOperation(number: 0, function: .declare, stage: .ok)
    operation.witnessVersion = 1
    if case .dropped(let message) = report {
      operation.function = .get
      operation.publisher = message.client.rawValue
      operation.message = Int(message.sequence)
    }
    self.init(
      kind: .queueOperation, node: node, queue: queue, detail: "", evidence: .churn(operation))
  }

  /// Nil for any other event.
  package var dropReport: DropReport? {
    guard case .churn(let operation)? = evidence, operation.witnessVersion != nil else {
      return nil
    }
    guard let client = operation.publisher,
      let sequence = operation.message.flatMap({ UInt32(exactly: $0) })
    else { return .bound }
    return .dropped(MessageID(client: ClientID(client), sequence: sequence))
  }
}
