import Environment
import Harness
import Judging
import Operations

/// A channel settled a delivery after its queue had begun to number them from 0 again. The queue
/// applies that to the later delivery with the same number.
struct StaleSettlements {
  enum Cause {
    /// The sign of `settle-after-redeclare`.
    case delete
    /// A sign of `resent-settlement`: a failure released what the consumer held, so that its cancel
    /// ended it.
    case resubscription(after: FaultEffects)
  }

  /// The time in which the queue receives a settlement, or the client a delivery.
  private static let transit = Duration.seconds(1)

  /// The later messages that the channel held, or was about to receive, at such a settlement.
  private(set) var messages: Set<MessageID> = []
  /// The clients of which one such settlement also covered a later delivery.
  private(set) var mixed: Set<ClientID> = []

  init(of queue: QueueID, in events: [TimedEvent], by cause: Cause = .delete) {
    var clients: Set<ClientID> = []
    var owners: [SessionID: ClientID] = [:]
    var held: [SessionID: [(receipt: Receipt, at: Instant)]] = [:]
    var sessions: [ClientID: SessionID] = [:]
    var consumes: [OperationID: SessionID] = [:]
    // When the latest delete was answered, or such a consume of a session.
    var deletedAt = Instant.always
    var resubscribedAt: [SessionID: Instant] = [:]
    var staleAt: [SessionID: Instant] = [:]
    var latest: [MessageID: Receipt] = [:]
    // After a failure, only a later delivery shows that the queue has released a message.
    func isVoid(_ receipt: Receipt) -> Bool {
      if case .delete = cause { true } else { latest[receipt.message] != receipt }
    }
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        (owners[opening.session], sessions[opening.client]) = (opening.client, opening.session)
      case .invoked(let call) where call.queue == queue:
        clients.insert(call.client)
        if case .consume = call.action { consumes[call.operation] = sessions[call.client] }
      case .completed(let operation, .ok) where consumes[operation] != nil:
        guard case .resubscription(let failures) = cause, let session = consumes[operation],
          let oldest = held[session]?.first, failures.occur(from: oldest.at, to: timed.at)
        else { continue }
        resubscribedAt[session] = timed.at
      case .broker(let seen) where seen.queue == queue:
        guard case .delete = cause, case .churn(let operation)? = seen.evidence,
          operation.stage != .invoke, operation.byOperator?.action == .delete
        else { continue }
        deletedAt = timed.at
      case .settled(let settlement):
        let own = held[settlement.session, default: []]
        let restart = resubscribedAt[settlement.session] ?? deletedAt
        if own.contains(where: {
          $0.at < restart && settlement.covers($0.receipt.tag) && isVoid($0.receipt)
        }) {
          staleAt[settlement.session] = timed.at
          let later = own.filter { restart <= $0.at }.map(\.receipt)
          messages.formUnion(later.map(\.message))
          if later.contains(where: { settlement.covers($0.tag) }),
            let owner = owners[settlement.session]
          {
            mixed.insert(owner)
          }
        }
        held[settlement.session] = own.filter { !settlement.covers($0.receipt.tag) }
      default:
        guard let receipt = timed.event.anyReceipt else { continue }
        latest[receipt.message] = receipt
        guard owners[receipt.session].map(clients.contains) == true else { continue }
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
