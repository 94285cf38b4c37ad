import Diagnosis
import Exploration
import Harness
import Judging
import Operations

/// What a failure looks like to somebody who does not know Stoat's guarantees.
struct Symptom: Hashable, Sendable {
  enum Kind: Hashable, Sendable {
    case loss, stall, stuckMessages, partition, skippedOffsets
    case crash(ReportedFailure.Crash)
    /// A guarantee for which a script has no check.
    case other(String)
  }

  let kind: Kind
  let queueType: QueueKind?

  init(_ kind: Kind, of queueType: QueueKind?) { (self.kind, self.queueType) = (kind, queueType) }

  /// A loss matters more than a crash beside it, and a crash says more than its consequences.
  init(_ failure: ReportedFailure) {
    let signature = failure.signature
    let isStream = signature.queueType?.isLog == true
    let kinds: [(Guarantee, Kind)] = [
      (.noSkips, .skippedOffsets), (.clusterRecovers, .partition), (.progress, .stall),
      (.noOrphans, .stuckMessages),
      // The drain of a stream ends when every reader has reached its end.
      (.eventualDrain, isStream ? .stall : .stuckMessages),
    ]
    let named = ([signature.guarantee] + failure.otherGuarantees).lazy.compactMap { name in
      kinds.first { $0.0.rawValue == name }?.1
    }
    let kind: Kind =
      signature.isLoss
      ? .loss : failure.crash.map(Kind.crash) ?? named.first ?? .other(signature.guarantee)
    self.init(kind, of: signature.queueType)
  }

  var isCrash: Bool { if case .crash = kind { true } else { false } }

  private var queue: String {
    queueType.map { $0.isLog ? $0.displayName : $0.displayName + " queue" } ?? "queue"
  }

  /// Such as `A stream loses confirmed messages`.
  var headline: String {
    switch kind {
    case .loss: "A \(queue) loses confirmed messages"
    case .stall: "Clients of a \(queue) stop getting confirms or deliveries"
    case .stuckMessages: "Messages stay stuck in a \(queue)"
    case .skippedOffsets: "A consumer of a stream skips messages"
    case .partition: "The cluster does not recover"
    case .crash(let crash):
      "\(queueType == nil ? "A channel" : "A \(queue) process") crashes in \(crash.function)"
    case .other(let guarantee): "A \(queue) violates \(guarantee)"
    }
  }

  var expectation: String {
    switch kind {
    case .loss: "Every message that the broker has confirmed with basic.ack reaches a consumer."
    case .stall:
      "Once the cluster is whole, each client either gets confirms and deliveries again, or is "
        + "told of an error."
    case .stuckMessages:
      "Once the publishers have stopped, consumers that ack every message empty the queue."
    case .skippedOffsets: "A consumer gets every message from the offset that it has asked for."
    case .partition: "Once the faults have ended, all nodes run and see each other."
    case .crash: "No process of the broker crashes."
    case .other(let guarantee): "The guarantee \(guarantee) holds."
    }
  }
}
