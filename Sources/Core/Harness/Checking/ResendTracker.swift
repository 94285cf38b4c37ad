import HeapModule
package import Operations

/// Tells which publishes of a history are resends, and of which message.
///
/// A history does not record the link, because it follows from one rule. A publish that ends
/// without a confirm puts its original message into the publisher's backlog. While the backlog is
/// not empty, the publisher's next publish is a resend of the oldest original in it.
///
/// It needs every invocation and completion of a publisher, in the order of the history.
package struct ResendTracker: Sendable {
  private let isEnabled: Bool
  private var backlogs: [ClientID: ResendBacklog] = [:]
  private var publishers: [OperationID: ClientID] = [:]

  /// A tracker for a run with these client choices; without `resendsUnconfirmed` it finds nothing.
  package init(_ traffic: Traffic) {
    isEnabled = traffic.resendsUnconfirmed
  }

  /// Takes the next event. For the invocation of a resend, returns the message of the first
  /// attempt, however many attempts lie between; otherwise nil.
  @discardableResult
  package mutating func observe(_ event: Event) -> MessageID? {
    guard isEnabled else { return nil }
    switch event {
    case .invoked(let invocation):
      guard case .publish(let message) = invocation.action else { return nil }
      publishers[invocation.operation] = invocation.client
      return backlogs[invocation.client, default: ResendBacklog()]
        .begin(invocation.operation, publishing: message)
    case .completed(let operation, let outcome):
      guard let client = publishers.removeValue(forKey: operation) else { return nil }
      _ = backlogs[client]?.end(operation, isConfirmed: outcome.isConfirmed)
      return nil
    default: return nil
    }
  }
}

/// The resend rule for one publisher, shared by the client and by `ResendTracker`.
package struct ResendBacklog: Sendable {
  /// The original message of each outstanding attempt.
  private var originals: [OperationID: MessageID] = [:]
  private var waiting = Heap<MessageID>()

  package init() {}

  /// The original that the next publish resends; nil if the next publish is a new message.
  package var next: MessageID? { waiting.min }

  /// Notes an attempt; returns its original if it is a resend.
  package mutating func begin(_ operation: OperationID, publishing message: MessageID) -> MessageID?
  {
    let original = waiting.popMin()
    originals[operation] = original ?? message
    return original
  }

  /// Notes the end of an operation; returns its original if it was a publish.
  package mutating func end(_ operation: OperationID, isConfirmed: Bool) -> MessageID? {
    guard let original = originals.removeValue(forKey: operation) else { return nil }
    if !isConfirmed { waiting.insert(original) }
    return original
  }
}
