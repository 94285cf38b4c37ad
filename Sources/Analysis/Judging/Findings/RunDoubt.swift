package import Harness
package import Operations

/// Why a run is no pass, although nothing may have failed.
package enum RunDoubt: Hashable, Sendable {
  /// The run lacks something, such as a fault that never started.
  case incomplete(String)
  /// A required guarantee is unknown, or was not tested.
  case undecided(QueueKind, Guarantee, Judgement)
  /// The cluster stayed broken and need not have recovered, so no queue could be drained.
  case needsOperator(String)
  indirect case control(RunDoubt)

  /// The first doubt about a run that `isExcused` does not accept; nil if there is none.
  init?(about run: RunResult, isExcused: (Guarantee, Judgement, QueueResult) -> Bool) {
    if let doubt = run.doubts.first {
      self = .incomplete(doubt)
      return
    }
    for queue in run.queues {
      for guarantee in queue.deciding {
        guard let found = run.judgement.judgement(of: guarantee, for: queue),
          found.verdict == .unknown, !isExcused(guarantee, found, queue)
        else { continue }
        self = .undecided(queue.kind, guarantee, found)
        return
      }
    }
    return nil
  }

  /// A short clause for a headline.
  package var brief: String {
    guard case .undecided(_, let guarantee, let found) = self else {
      return Readable.shortened(text, to: 80)
    }
    if case .unknown = found { return "\(guarantee.rawValue) is unknown" }
    return "\(guarantee.rawValue) was not tested"
  }

  package var text: String {
    switch self {
    case .incomplete(let reason), .needsOperator(let reason): Readable.printable(reason)
    case .undecided(let kind, let guarantee, let found):
      Readable.printable(
        "\(kind.displayName) \(guarantee.rawValue) \(found.reportedName): \(found.reason)")
    case .control(let doubt): "in the control run, " + doubt.text
    }
  }
}

extension QueueResult {
  /// Whether an exemption without evidence applied to a guarantee.
  func lacksEvidence(for guarantee: Guarantee) -> Bool {
    finding(guarantee)?.exemptions.contains { !$0.hasEvidence } ?? false
  }
}
