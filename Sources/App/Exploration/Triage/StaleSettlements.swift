import Environment
import Harness
import Judging
import Operations

/// The sign of `settle-after-redeclare`: a channel settled a delivery of a deleted queue after it
/// had turned to the new one, which applies that to its own delivery with the same number.
struct StaleSettlements {
  private struct Held {
    let receipt: Receipt
    let at: Instant
    var settledAt = Instant.never
  }

  /// The time in which the queue receives a settlement, or the client a delivery.
  private static let transit = Duration.seconds(1)

  /// The new queue's messages that the channel held, or was about to receive, at such a settlement.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    var clients: Set<ClientID> = []
    var owners: [SessionID: ClientID] = [:]
    var deliveries: [SessionID: [Held]] = [:]
    // When the latest delete was answered.
    var deletedAt = Instant.always
    var stale: [(session: SessionID, at: Instant, since: Instant)] = []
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
        let session = settlement.session
        let oldest = Self.settle(&deliveries[session, default: []], settlement, at: timed.at)
        if let oldest, oldest < deletedAt { stale.append((session, timed.at, deletedAt)) }
      default:
        guard let receipt = timed.event.anyReceipt,
          owners[receipt.session].map(clients.contains) == true
        else { continue }
        deliveries[receipt.session, default: []].append(Held(receipt: receipt, at: timed.at))
      }
    }
    for (session, at, since) in stale {
      for held in deliveries[session, default: []]
      where since <= held.at && held.at <= at + Self.transit && at <= held.settledAt {
        messages.insert(held.receipt.message)
      }
    }
  }

  /// Returns when the oldest delivery that the settlement covers was received.
  private static func settle(_ held: inout [Held], _ settlement: Settlement, at: Instant)
    -> Instant?
  {
    let covered = held.indices.filter {
      let tag = held[$0].receipt.tag
      return held[$0].settledAt == .never
        && (tag == settlement.tag
          || settlement.multiple && (settlement.tag == 0 || tag < settlement.tag))
    }
    for place in covered { held[place].settledAt = at }
    return covered.first.map { held[$0].at }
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
