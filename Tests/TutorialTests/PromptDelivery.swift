import Environment
package import Harness
package import Operations

@testable import Checkers

/// Checks that a consumer gets every confirmed message soon.
package struct PromptDelivery: Checker {
  /// The name on the command line.
  package static let name = "prompt-delivery"
  /// The guarantees it checks.
  package static let guarantees: [Guarantee] = [.promptDelivery]
  /// The longest that a confirmed message may wait for its first delivery.
  package static let bound = Duration.seconds(3)

  private struct Message: Sendable {
    let id: MessageID
    let queue: QueueID
    var confirmed: Instant?
    var received: Instant?
  }

  private let index: HistoryIndex
  private let witnessLimit: Int
  private var vacuity: VacuityGuard
  private var lag = HarnessLag()
  private var now = Instant.zero
  /// In the order of their publishes.
  private var messages: [Message] = []
  /// Where a message is in `messages`, by its publish and by its id.
  private var published: [OperationID: Int] = [:]
  private var places: [MessageID: Int] = [:]

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    witnessLimit = criteria.witnessLimit
    vacuity = VacuityGuard(criteria: criteria)
  }

  /// Takes the next event.
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    now = event.at
    vacuity.observe(event.event)
    switch event.event {
    case .invoked(let invocation):
      guard case .publish(let message) = invocation.action else { return }
      published[invocation.operation] = messages.count
      places[message] = messages.count
      messages.append(Message(id: message, queue: invocation.queue))
    case .completed(let operation, let outcome):
      if case .ok(.message(let receipt)) = outcome { receive(receipt.message) }
      if outcome.isConfirmed, let place = published[operation] { messages[place].confirmed = now }
    case .delivered(let delivery): receive(delivery.receipt.message)
    case .watched(let watch): lag.observe(watch, at: now)
    default: break
    }
  }

  private mutating func receive(_ message: MessageID) {
    guard let place = places[message], messages[place].received == nil else { return }
    messages[place].received = now
  }

  /// Returns the findings; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    return CheckerReport(findings: index.header.queues.map { finding($0) }, measures: [])
  }

  private func finding(_ queue: QueueDescription) -> Finding {
    var late = ViolationLog(limit: witnessLimit)
    var confirmed = 0
    var doubt: String?
    for message in messages where message.queue == queue.id {
      guard let from = message.confirmed else { continue }
      confirmed += 1
      let to = message.received ?? now
      let excess = to - from - Self.bound
      if excess <= .zero {
        if message.received == nil { doubt = "the history ends while messages may still wait" }
      } else if let stall = lag.doubt(from: from, to: to, unseen: excess) {
        doubt = stall
      } else {
        late.add(witness(message, from: from, to: to))
      }
    }
    return vacuity.finding(
      .promptDelivery, of: queue.id, late, confirmed: confirmed,
      exercises: [Exercise(.confirmedMessages, confirmed)], doubt: doubt)
  }

  private func witness(_ message: Message, from: Instant, to: Instant) -> Witness {
    let end = message.received == nil ? "had not been delivered" : "was first delivered"
    return Witness(
      message: message.id, from: from, to: to,
      text: "\(message.id), confirmed at \(from.text), \(end) at \(to.text)")
  }
}
