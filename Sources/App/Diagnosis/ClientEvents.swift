import Environment
import Operations

/// The confirm or nack of a publish.
struct PublishAnswer {
  let message: MessageID
  let isConfirm: Bool
  let at: Instant

  /// In the order in which they arrived.
  static func all(of queue: QueueID, in events: [TimedEvent]) -> [PublishAnswer] {
    var calls: [OperationID: MessageID] = [:]
    var answers: [PublishAnswer] = []
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { calls[call.operation] = message }
      case .completed(let operation, let outcome):
        guard let message = calls.removeValue(forKey: operation),
          outcome.isConfirmed || outcome == .info(.nacked)
        else { continue }
        answers.append(Self(message: message, isConfirm: outcome.isConfirmed, at: timed.at))
      default: break
      }
    }
    return answers
  }
}

extension Settlement {
  /// Whether it settles the delivery with this tag, if its session still holds that.
  func covers(_ held: UInt64) -> Bool { held == tag || multiple && (tag == 0 || held < tag) }
}

extension Event {
  /// Of a delivery, or of a get that returned a message.
  var anyReceipt: Receipt? {
    switch self {
    case .delivered(let delivery): delivery.receipt
    case .completed(_, .ok(.message(let receipt))): receipt
    default: nil
    }
  }
}
