import Environment
import Harness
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

  /// Includes the publishes whose confirm came after their deadline.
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
    var nodes: [SessionID: NodeID] = [:]
    var unanswered: [SessionID: OverduePublishes<OperationID>] = [:]
    var returned: Set<MessageID> = []
    for event in history.events {
      switch event.event {
      case .invoked(let invocation):
        if invocation.action == .take || invocation.action == .drain { hasTaken = true }
        guard case .publish(let message) = invocation.action else { continue }
        open[invocation.operation] = Publish(
          message: message, queue: invocation.queue,
          node: history.header.clients[Int(invocation.client.rawValue)].node, invokedAt: event.at,
          confirmedAt: event.at)
      case .sessionOpened(let opening): nodes[opening.session] = opening.node
      case .written(let written) where written.sequence > 0:
        if let node = nodes[written.session] { open[written.operation]?.node = node }
        unanswered[written.session, default: OverduePublishes()]
          .add(written.operation, sequence: written.sequence)
      case .returned(_, let message): returned.insert(message)
      case .answered(let answer):
        let covered = unanswered[answer.session]?.answer(answer.sequence, multiple: answer.multiple)
        for operation in covered ?? [] {
          guard let publish = open.removeValue(forKey: operation) else { continue }
          if answer.positive, !returned.contains(publish.message) { confirm(publish, at: event.at) }
        }
      case .completed(let operation, .ok(.confirmed)):
        if let publish = open.removeValue(forKey: operation) { confirm(publish, at: event.at) }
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

  private mutating func confirm(_ publish: Publish, at now: Instant) {
    var publish = publish
    publish.confirmedAt = now
    confirmed[publish.message] = publish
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
