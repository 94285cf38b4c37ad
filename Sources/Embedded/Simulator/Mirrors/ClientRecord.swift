import Environment
import Operations

/// What the clients of a run saw of each message.
struct ClientRecord: Sendable {
  struct Publish: Sendable {
    var message: MessageID
    var queue: QueueID
    /// The node of the publisher's channel.
    var node: NodeID
    var invokedAt: Instant
    var confirmedAt: Instant
  }

  private(set) var confirmed: [MessageID: Publish] = [:]
  private(set) var delivered: Set<MessageID> = []
  /// When a consumer first acknowledged or discarded a message.
  private(set) var settled: [MessageID: Instant] = [:]
  /// Whether a client has used `basic.get` without acks.
  private(set) var hasTaken = false
  private(set) var loadStartedAt = Instant.zero

  init() {}

  init(_ history: History) {
    var open: [OperationID: Publish] = [:]
    var unsettled: [SessionID: [Receipt]] = [:]
    for event in history.events {
      switch event.event {
      case .invoked(let invocation):
        if invocation.action == .take || invocation.action == .drain { hasTaken = true }
        guard case .publish(let message) = invocation.action else { continue }
        open[invocation.operation] = Publish(
          message: message, queue: invocation.queue,
          node: history.header.clients[Int(invocation.client.rawValue)].node, invokedAt: event.at,
          confirmedAt: event.at)
      case .completed(let operation, .ok(.confirmed)):
        guard var publish = open.removeValue(forKey: operation) else { continue }
        publish.confirmedAt = event.at
        confirmed[publish.message] = publish
      case .completed(_, .ok(.message(let receipt))):
        delivered.insert(receipt.message)
        unsettled[receipt.session, default: []].append(receipt)
      case .delivered(let delivery):
        delivered.insert(delivery.receipt.message)
        unsettled[delivery.receipt.session, default: []].append(delivery.receipt)
      case .settled(let settlement):
        let held = unsettled[settlement.session] ?? []
        unsettled[settlement.session] = settle(held, with: settlement, at: event.at)
      case .phase(.load): loadStartedAt = event.at
      default: break
      }
    }
  }

  /// Returns the deliveries that stay unsettled.
  private mutating func settle(
    _ held: [Receipt], with settlement: Settlement, at now: Instant
  ) -> [Receipt] {
    var remaining: [Receipt] = []
    for receipt in held {
      let isCovered =
        settlement.multiple ? receipt.tag <= settlement.tag : receipt.tag == settlement.tag
      if !isCovered {
        remaining.append(receipt)
      } else if settlement.kind.isFinal, settled[receipt.message] == nil {
        settled[receipt.message] = now
      }
    }
    return remaining
  }
}
