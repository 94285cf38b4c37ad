import Environment
import Harness
package import Judging
package import Operations

/// Whether the operations on a queue type were linearizable in one run.
package enum LinearizabilityAnswer: String, Hashable, Sendable, CaseIterable {
  case no, yes, unknown
  case notTested = "not tested"

  package init(_ type: QueueTypeResult) {
    // What no unordered queue can do, no FIFO queue can.
    let isViolated = type.judgement(of: .linearizableBag) == .violated
    switch isViolated ? .violated : type.judgement(of: .linearizableFIFO) {
    case .held?: self = .yes
    case .violated?: self = .no
    case .unknown?: self = .unknown
    case .notExercised?, nil: self = .notTested
    }
  }

  package var tone: Tone {
    switch self {
    case .yes: .good
    case .no: .bad
    case .unknown: .doubtful
    case .notTested: .faint
    }
  }
}

/// The losses of one queue type over the runs of a series or a night.
package struct QueueTypeTotals: Hashable, Sendable {
  package let kind: QueueKind
  /// The runs that can tell what was lost, and those that cannot.
  package private(set) var runs = 0
  package private(set) var inconclusiveRuns = 0
  package private(set) var lossyRuns = 0
  package private(set) var lost = 0
  package private(set) var confirmed = 0

  package init(_ kind: QueueKind) { self.kind = kind }

  /// `lost` is nil if the run cannot tell.
  package mutating func add(lost: Int?, of confirmed: Int) {
    guard let lost else { return inconclusiveRuns += 1 }
    runs += 1
    if lost > 0 { lossyRuns += 1 }
    self.lost += lost
    self.confirmed += confirmed
  }

  /// `qualifier` follows the number of messages.
  func sentence(qualifier: String) -> String {
    let name = Readable.sentence(kind.displayName)
    if runs == 0 {
      return "\(name) queues had no definite loss; the result is inconclusive in "
        + "\(Readable.counted(inconclusiveRuns, "run")) with faults."
    }
    let more = Readable.counted(inconclusiveRuns, "more run")
    return "\(name) queues lost confirmed messages in \(lossyRuns) of "
      + "\(Readable.counted(runs, "run")) with faults: \(Readable.count(lost)) of "
      + "\(Readable.count(confirmed))\(qualifier)"
      + (inconclusiveRuns == 0 ? "." : "; \(more) inconclusive.")
  }
}

extension RunResult {
  /// Whether the run can tell how many messages a queue type lost.
  package func knowsLosses(of kind: QueueKind) -> Bool { RunLosses(self, kind) != nil }
}
