import Harness
import Operations

/// What a history shows about one queue. Each queue type has its own count: `quorum:nack`.
enum QueueSituation: Int, CaseIterable, Sendable {
  case leaderChange, redelivery, nack, timeout, sessionLoss, requeue, discard, drop, deadLetter
  case cancel, emptyGet

  private var wording: (name: String, summary: String) {
    switch self {
    case .leaderChange: ("leader-change", "another node became the leader")
    case .redelivery: ("redelivery", "a delivery had the redelivered flag")
    case .nack: ("nack", "the broker nacked a publish")
    case .timeout: ("timeout", "an operation timed out")
    case .sessionLoss: ("session-loss", "a client lost its channel or connection")
    case .requeue: ("requeue", "a consumer requeued a message")
    case .discard: ("discard", "a consumer rejected a message without requeuing it")
    case .drop: ("drop", "a drained queue had delivered fewer messages than it confirmed")
    case .deadLetter: ("dead-letter", "a consumer received a dead letter")
    case .cancel: ("cancel", "a consumer was cancelled")
    case .emptyGet: ("empty-get", "a get found the queue empty")
    }
  }

  var summary: String { wording.summary }

  func name(for kind: QueueKind) -> SituationName {
    SituationName("\(kind.displayName):\(wording.name)")
  }
}
