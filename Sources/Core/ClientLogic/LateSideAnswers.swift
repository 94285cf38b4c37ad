import Harness
import Operations

/// Completes a publish of a side client a second time if the broker answers it after its deadline.
///
/// The history has no confirm frames of side clients, so it would otherwise lack that confirm.
struct LateSideAnswers: Sendable {
  private struct Publish: Sendable {
    var event: BrokerEvent
    var operation: ChurnOperation
  }

  private var sequences: [OperationID: UInt64] = [:]
  /// The publishes that timed out before they were written.
  private var unwritten: [OperationID: Publish] = [:]
  private var overdue = OverduePublishes<Publish>()
  /// The numbers of the returned messages that have had no answer yet.
  private var returned: Set<Int> = []

  /// Takes an event of the session, with what the client did about it. Returns what to record.
  mutating func observe(_ event: SessionEvent, actions: [QueueChurner.Action]) -> [Event] {
    switch event {
    case .opened: self = LateSideAnswers()
    case .written(let operation, _, let sequence) where sequence > 0:
      guard let publish = unwritten.removeValue(forKey: operation) else {
        sequences[operation] = sequence
        break
      }
      overdue.add(publish, sequence: sequence)
    case .returned(_, let message): returned.insert(Int(message.sequence))
    case .completed(let operation, let outcome):
      let sequence = sequences.removeValue(forKey: operation)
      guard let publish = actions.lazy.compactMap(Self.publish).first else { break }
      guard case .indefinite(.timeout, _) = outcome else {
        if let message = publish.operation.message { returned.remove(message) }
        break
      }
      if let sequence {
        overdue.add(publish, sequence: sequence)
      } else {
        unwritten[operation] = publish
      }
    case .answered(_, let sequence, let multiple, let positive):
      let publishes = overdue.answer(sequence, multiple: multiple)
      return positive ? publishes.map { complete($0) } : []
    default: break
    }
    return []
  }

  private static func publish(in action: QueueChurner.Action) -> Publish? {
    guard case .record(.broker(let event)) = action, case .churn(let operation)? = event.evidence,
      operation.isPublish || operation.isAuditPublish
    else { return nil }
    return Publish(event: event, operation: operation)
  }

  private mutating func complete(_ publish: Publish) -> Event {
    var (event, operation) = (publish.event, publish.operation)
    let isReturned = operation.message.flatMap { returned.remove($0) } != nil
    operation.stage = isReturned ? .returned : .ok
    event.evidence = .churn(operation)
    if !event.detail.isEmpty { event.detail = operation.description }
    return .broker(event)
  }
}
