import Judging

/// A run that a night's summary accounts for.
struct CountedRun {
  /// What became of it.
  enum Progress: String, CaseIterable {
    case finished, failed, interrupted
    case notStarted = "not-started"
  }

  var run: PlannedRun
  var record: RunRecord?

  var progress: Progress {
    switch record?.state {
    case .finished?: .finished
    case .failed?: .failed
    case .started?: .interrupted
    case nil: .notStarted
    }
  }

  /// Whether an error or a host failure kept it from testing the broker.
  var couldNotRun: Bool { progress == .failed || outcome?.scope?.isSpoiled == true }

  var outcome: RunOutcome? { progress == .finished ? record?.outcome : nil }

  /// Nil if it is conclusive, or an earlier release recorded it.
  var advice: DoubtAdvice? { outcome?.inconclusive == nil ? nil : outcome?.details?.doubt }
}

extension Night {
  /// The planned runs, with the canary; of a shard only its own. An open-ended night owes only its
  /// first round, so a later run counts once it has started.
  var countedRuns: [CountedRun] {
    var byKey: [String: RunRecord] = [:]
    for record in records { byKey[record.run.key] = record }
    var counted: [CountedRun] = []
    for run in plan.runs {
      if let shard = status.shard, !shard.owns(run, in: plan) { continue }
      let record = byKey[run.key]
      if record == nil, plan.isOpenEnded, run.round > 0 { continue }
      counted.append(CountedRun(run: run, record: record))
    }
    return counted
  }
}
