import Environment
import Harness
import Judging
import Operations

/// How long publishers wait for a confirm after the move, compared with today's queues.
struct LatencyCost {
  /// One percentile of the slowest queue.
  struct Change: Hashable {
    let before: Duration
    let after: Duration
  }

  /// Today's type: mirrored if there are such queues, else classic.
  let kind: QueueKind
  /// Without faults.
  let median: Change
  /// The scenario in which the 99th percentile rises most; nil if it rises in none.
  let worst: (fault: BeforeAfterChart.FaultClass, p99: Change)?

  /// Nil unless the baseline has measured both sides. Overload slows queue types unequally, so a
  /// scenario with an overloaded run is left out.
  init?(_ assessment: Assessment) {
    let kind: QueueKind = assessment.kinds.contains(.mirrored) ? .mirrored : .plain
    func change(_ percentile: Percentile, in scenario: AssessedScenario) -> Change? {
      guard scenario.results.allSatisfy({ $0.run.overload == nil }),
        let before = scenario.pooled(kind).latency?.confirm, before.resolves(percentile),
        let after = scenario.pooled(.quorum).latency?.confirm, after.resolves(percentile)
      else { return nil }
      return Change(before: before[percentile], after: after[percentile])
    }
    guard let baseline = assessment.measured.first(where: { $0.role == .baseline }),
      let median = change(.p50, in: baseline)
    else { return nil }
    (self.kind, self.median) = (kind, median)
    let changes = assessment.measured.filter { $0.role == .fault }.compactMap { scenario in
      change(.p99, in: scenario).map { (fault: BeforeAfterChart.FaultClass(scenario), p99: $0) }
    }
    worst = changes.filter { $0.p99.after > $0.p99.before }.max {
      $0.p99.after - $0.p99.before < $1.p99.after - $1.p99.before
    }
  }

  var text: RichText {
    func compared(_ change: Change) -> String {
      "\(Readable.duration(change.before)) on \(kind.displayName) queues and "
        + "\(Readable.duration(change.after)) on quorum queues"
    }
    var text = " Without faults, a confirm takes \(compared(median)) (median)."
    if let (fault, p99) = worst {
      text +=
        " In the worst case (\(fault.rawValue.lowercased())), the slowest 1% take \(compared(p99))."
        + " One publisher can wait longer than the outage, which ends when any gets a confirm."
    }
    return .strong("Cost in latency.") + .text(text)
  }
}
