import StoatKit

extension Guarantee {
  /// Every confirmed message is delivered within three seconds of its confirm.
  public static let promptDelivery = Guarantee(
    "prompt-delivery", promise: "a confirmed message is delivered within 3 s",
    violation: "# confirmed message waited too long for a consumer.",
    violations: "# confirmed messages waited too long for a consumer.")
}

/// Checks the time from the confirm of each message to its first delivery.
public struct PromptDelivery: Checker {
  /// The name after `--checker`.
  public static let name = "prompt-delivery"
  /// The guarantees that it checks.
  public static let guarantees: [Guarantee] = [.promptDelivery]
  private static let limit = Duration.seconds(3)

  private struct Message: Sendable {
    let id: MessageID
    let queue: QueueID
    var confirmed: Instant?
    var delivered: Instant?
  }

  private let queues: [QueueID]
  private let witnessLimit: Int
  private var vacuity: VacuityGuard
  private var lag = HarnessLag()
  private var now = Instant.zero
  /// In publishing order, which keeps the order of the witnesses deterministic.
  private var messages: [Message] = []
  private var indexByID: [MessageID: Int] = [:]
  private var indexByPendingPublish: [OperationID: Int] = [:]

  /// A checker for one history.
  public init(header: HistoryHeader, criteria: Criteria) {
    queues = header.queues.map(\.id)
    witnessLimit = criteria.witnessLimit
    vacuity = VacuityGuard(criteria: criteria)
  }

  /// Takes the next event.
  public mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    now = event.at
    vacuity.observe(event.event)
    switch event.event {
    case .invoked(let invocation):
      guard case .publish(let id) = invocation.action else { return }
      if indexByID[id] == nil {
        indexByID[id] = messages.count
        messages.append(Message(id: id, queue: invocation.queue))
      }
      indexByPendingPublish[invocation.operation] = indexByID[id]
    case .completed(let operation, let outcome):
      if case .ok(.message(let receipt)) = outcome { noteDelivery(of: receipt.message) }
      if let index = indexByPendingPublish.removeValue(forKey: operation), outcome.isConfirmed {
        messages[index].confirmed = now
      }
    case .delivered(let delivery): noteDelivery(of: delivery.receipt.message)
    case .watched(let watch): lag.observe(watch, at: now)
    default: break
    }
  }

  private mutating func noteDelivery(of id: MessageID) {
    guard let index = indexByID[id], messages[index].delivered == nil else { return }
    messages[index].delivered = now
  }

  /// Returns one finding per queue; called once, after the last event.
  public mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    CheckerReport(findings: queues.map { finding(for: $0) }, measures: [])
  }

  private func finding(for queue: QueueID) -> Finding {
    var late = ViolationLog(limit: witnessLimit)
    var confirmed = 0
    var doubt: String?
    for message in messages where message.queue == queue {
      guard let from = message.confirmed else { continue }
      confirmed += 1
      let to = message.delivered ?? now
      let excess = to - from - Self.limit
      if excess <= .zero {
        if message.delivered == nil { doubt = "the history ends while messages may still wait" }
      } else if let stall = lag.doubt(from: from, to: to, unseen: excess) {
        doubt = stall
      } else {
        late.add(witness(message, from: from, to: to))
      }
    }
    return vacuity.finding(
      .promptDelivery, of: queue, late, confirmed: confirmed,
      exercises: [Exercise(.confirmedMessages, confirmed)], doubt: doubt)
  }

  private func witness(_ message: Message, from: Instant, to: Instant) -> Witness {
    let end = message.delivered == nil ? "had not been delivered" : "was first delivered"
    return Witness(
      message: message.id, from: from, to: to,
      text: "\(message.id), confirmed at \(from.text), \(end) at \(to.text)")
  }
}
