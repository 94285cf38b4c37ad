import Environment
import Harness
import Judging
import Operations

/// The sign of `settle-after-redeclare`: a channel settled a delivery of a deleted queue after it
/// had turned to the new one, which applies that to its own delivery with the same number.
struct StaleSettlements {
  /// The time in which the queue receives a settlement, or the client a delivery.
  private static let transit = Duration.seconds(1)

  /// The new queue's messages that the channel held, or was about to receive, at such a settlement.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    var clients: Set<ClientID> = []
    var owners: [SessionID: ClientID] = [:]
    var held: [SessionID: [(receipt: Receipt, at: Instant)]] = [:]
    // When the latest delete was answered.
    var deletedAt = Instant.always
    var staleAt: [SessionID: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening): owners[opening.session] = opening.client
      case .invoked(let call) where call.queue == queue: clients.insert(call.client)
      case .broker(let seen) where seen.queue == queue:
        guard case .churn(let operation)? = seen.evidence, operation.stage != .invoke,
          operation.byOperator?.action == .delete
        else { continue }
        deletedAt = timed.at
      case .settled(let settlement):
        let own = held[settlement.session, default: []]
        if own.contains(where: { $0.at < deletedAt && settlement.covers($0.receipt.tag) }) {
          staleAt[settlement.session] = timed.at
          messages.formUnion(own.filter { deletedAt <= $0.at }.map(\.receipt.message))
        }
        held[settlement.session] = own.filter { !settlement.covers($0.receipt.tag) }
      default:
        guard let receipt = timed.event.anyReceipt,
          owners[receipt.session].map(clients.contains) == true
        else { continue }
        held[receipt.session, default: []].append((receipt, timed.at))
        if let stale = staleAt[receipt.session], timed.at <= stale + Self.transit {
          messages.insert(receipt.message)
        }
      }
    }
  }

  /// Whether every violation of a queue is about one of these messages.
  func explain(_ queue: QueueResult) -> Bool { queue.hasViolations(onlyOf: messages) }
}

extension QueueResult {
  func hasViolations(onlyOf messages: Set<MessageID>) -> Bool {
    deciding.filter(violates).allSatisfy { guarantee in
      let named = finding(guarantee)?.witnesses.map(\.message) ?? []
      return !named.isEmpty && named.allSatisfy { $0.map(messages.contains) == true }
    }
  }
}
