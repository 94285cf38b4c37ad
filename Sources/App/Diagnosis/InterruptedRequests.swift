import Environment
import Harness
import Judging
import Operations

/// Requests whose answer came late, and was followed by a protocol error that ended the session.
struct InterruptedRequests {
  private static let margin = Duration.milliseconds(100)
  /// RabbitMQ waits so long before it repeats a request to a queue whose process has ended.
  private static let retryPause = Duration.milliseconds(30)

  /// When each such request was answered.
  private var answers: [Instant] = []
  /// What the text of the error must contain.
  private var error: String?

  /// The sign of `delivery-after-cancel`: a node failed while a consumer waited for its cancel.
  init(cancelsOf queue: QueueID, in events: [TimedEvent], under effects: FaultEffects) {
    let failures = effects.only(.failures)
    answers = Self.waits(of: queue, in: events) { $0 == .cancel }
      .filter { failures.occur(from: $0.lowerBound, to: $0.upperBound) }.map(\.upperBound)
  }

  /// The sign of `repeated-consume-ok`. Method 60.21 is basic.consume-ok.
  init(consumesOf queue: QueueID, in events: [TimedEvent]) {
    answers = Self.waits(of: queue, in: events) { if case .consume = $0 { true } else { false } }
      .filter { $0.upperBound - $0.lowerBound >= Self.retryPause }.map(\.upperBound)
    error = "not valid now: 60.21 "
  }

  /// The same for basic.cancel-ok, which RabbitMQ repeats without a pause.
  init(
    repeatedCancelsOf queue: QueueID, in events: [TimedEvent],
    mayStopMember: (ClosedRange<Instant>) -> Bool
  ) {
    answers = Self.waits(of: queue, in: events) { $0 == .cancel }.filter(mayStopMember)
      .map(\.upperBound)
    error = "not valid now: 60.31 "
  }

  private static func waits(
    of queue: QueueID, in events: [TimedEvent], for isWanted: (Action) -> Bool
  ) -> [ClosedRange<Instant>] {
    var pending: [OperationID: Instant] = [:]
    var waits: [ClosedRange<Instant>] = []
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue && isWanted(call.action):
        pending[call.operation] = timed.at
      case .completed(let operation, .ok):
        if let since = pending.removeValue(forKey: operation) { waits.append(since...timed.at) }
      default: break
      }
    }
    return waits
  }

  func explain(_ breaches: [Witness]) -> Bool {
    !breaches.isEmpty
      && breaches.allSatisfy { breach in
        error.map { breach.text.contains($0) } != false
          && answers.contains { $0 <= breach.to && breach.to <= $0 + Self.margin }
      }
  }
}
