import Environment
import Harness
import Judging
import Operations

/// The sign of `delivery-after-cancel`: a node failed while a consumer waited for its cancel, and
/// the session ended with the answer.
struct InterruptedCancels {
  private static let margin = Duration.milliseconds(100)

  /// When each such cancel was answered.
  private(set) var answers: [Instant] = []

  init(of queue: QueueID, in events: [TimedEvent], under effects: FaultEffects) {
    let failures = effects.only(.failures)
    var pending: [OperationID: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue && call.action == .cancel:
        pending[call.operation] = timed.at
      case .completed(let operation, .ok):
        guard let since = pending.removeValue(forKey: operation) else { continue }
        if failures.occur(from: since, to: timed.at) { answers.append(timed.at) }
      default: break
      }
    }
  }

  func explain(_ breaches: [Witness]) -> Bool {
    !breaches.isEmpty
      && breaches.allSatisfy { breach in
        answers.contains { $0 <= breach.to && breach.to <= $0 + Self.margin }
      }
  }
}
