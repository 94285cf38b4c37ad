/// What an operator does to one queue of the header.
package enum OperatorAction: UInt8, Hashable, Sendable, CaseIterable, NamedCase {
  case purge, delete, declare, setPolicy, changePolicy, removePolicy

  /// The word in files.
  package var name: String {
    switch self {
    case .purge: "purge"
    case .delete: "delete"
    case .declare: "declare"
    case .setPolicy: "set-policy"
    case .changePolicy: "change-policy"
    case .removePolicy: "remove-policy"
    }
  }
}

/// Marks a `queueOperation` event as an operator's. Its `number` counts the queue's actions, and
/// its `message` is the number of messages that a purge removed.
package struct OperatorOperation: Hashable, Sendable {
  package var version = 1
  package var action: OperatorAction

  package init(_ action: OperatorAction) { self.action = action }
}

extension BrokerEvent {
  /// The invocation or completion of an operator's action.
  package init(
    _ action: OperatorAction, number: Int, stage: ChurnOperation.Stage, removed: Int? = nil,
    on node: NodeID, of queue: QueueID
  ) {
    var operation = ChurnOperation(
      number: number, function: .delete, stage: stage, message: removed)
    operation.byOperator = OperatorOperation(action)
    self.init(
      kind: .queueOperation, node: node, queue: queue, detail: "", evidence: .churn(operation))
  }
}
