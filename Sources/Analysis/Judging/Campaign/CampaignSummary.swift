import Checkers
package import Harness
package import Operations

/// What several comparisons say together: guarantees by faults and kind of queue, what holds in all
/// of them, and the kinds side by side in the same runs.
package struct CampaignSummary {
  /// The comparisons, each once, in the order in which they were given; repeats of a schedule and
  /// seed follow their first.
  package let results: [CompareResult]
  /// How often a comparison was given that had been given before.
  package let doubles: Int
  /// What each of their runs says, controls included.
  let entries: [MatrixEntry]
  /// The same by guarantee, kind and faults.
  package let matrix: GuaranteeMatrix
  /// The kinds of queue that any run has.
  package let kinds: [QueueKind]
  /// By directory, the messages that a run lost, where they are known.
  let lost: [String: LostMessages]
  /// Whether the runs are of several systems or versions, which are no sample of one.
  private let isMixed: Bool

  /// A summary of `results`; `lost` names, by directory, the messages that runs lost.
  package init(_ given: [CompareResult], lost: [String: LostMessages] = [:]) {
    self.lost = lost
    let results = given.distinctRuns
    self.results = results
    let isMixed =
      Set(
        results.map { "\($0.run.identity.systemName) \($0.run.identity.systemVersion)" }
      ).count > 1
    self.isMixed = isMixed
    doubles = given.count - results.count
    let runs = results.flatMap { [$0.control, $0.run].compactMap(\.self) }
    kinds = QueueKind.allCases.filter { kind in runs.contains { !$0.queues(of: kind).isEmpty } }
    entries = results.flatMap { result in
      (result.control.map {
        Self.entries($0, of: result, isMixed: isMixed, suffix: ", its control")
      } ?? []) + Self.entries(result.run, of: result, isMixed: isMixed)
    }
    var matrix = GuaranteeMatrix()
    for entry in entries { matrix.add(entry) }
    self.matrix = matrix
  }

  /// The column of a run in the matrix: the name of its schedule, with the system and its version
  /// where the runs are of several; nil if it has no faults.
  private static func fault(of run: RunResult, isMixed: Bool) -> String? {
    if run.schedule.steps.isEmpty { return nil }
    let identity = run.identity
    return run.schedule.name
      + (isMixed ? " on \(identity.systemName) \(identity.systemVersion)" : "")
  }

  /// The column of a run in the matrix; nil if it has no faults.
  func fault(of run: RunResult) -> String? { Self.fault(of: run, isMixed: isMixed) }

  /// The runs of one column, controls included.
  package func runs(under fault: String?) -> [RunResult] {
    results.flatMap { [$0.control, $0.run].compactMap(\.self) }.filter {
      self.fault(of: $0) == fault
    }
  }

  /// The columns that have faults, in the order in which they came first.
  package var faults: [String] { matrix.columns.filter { $0 != GuaranteeMatrix.noFault } }

  /// Every two kinds of queue, the one that promises less first.
  package var pairs: [(first: QueueKind, second: QueueKind)] {
    kinds.indices.flatMap { place in
      kinds[(place + 1)...].map { (kinds[place], $0) }
    }
  }

  /// Two kinds in the runs under one schedule, or in all runs with faults.
  package func comparison(
    _ guarantee: Guarantee, _ pair: (first: QueueKind, second: QueueKind), under fault: String?
  ) -> PairedComparison {
    PairedComparison(
      guarantee, pair.first, pair.second,
      in: entries.filter { $0.fault != nil && (fault == nil || $0.fault == fault) })
  }

  /// What each run under one schedule, or each run with faults, lost of its queues of a kind.
  ///
  /// A run that surely lost something counts, whatever else it cannot tell; one that saw no loss
  /// counts only if it would have seen one, and is left out otherwise.
  package func losses(_ kind: QueueKind, under fault: String?) -> [RunLosses] {
    faultRuns(fault).compactMap { RunLosses($0, kind) }
  }

  /// How many runs with faults have queues of a kind, whether they can tell what was lost or not.
  package func runsWithFaults(_ kind: QueueKind) -> Int {
    faultRuns(nil).count { !$0.queues(of: kind).isEmpty }
  }

  /// The same of two kinds, for the runs that can tell both.
  package func losses(
    _ pair: (first: QueueKind, second: QueueKind), under fault: String?
  ) -> [(first: RunLosses, second: RunLosses)] {
    faultRuns(fault).compactMap { run in
      guard let first = RunLosses(run, pair.first), let second = RunLosses(run, pair.second)
      else { return nil }
      return (first, second)
    }
  }

  private func faultRuns(_ fault: String?) -> [RunResult] {
    results.map(\.run).filter { run in
      let name = self.fault(of: run)
      return name != nil && (fault == nil || name == fault)
    }
  }

  private static func entries(
    _ run: RunResult, of result: CompareResult, isMixed: Bool, suffix: String = ""
  ) -> [MatrixEntry] {
    run.kinds.map { kind in
      MatrixEntry(
        run: result.run.identity.directory + suffix, kind: kind,
        fault: fault(of: run, isMixed: isMixed),
        faultsProved: run.faultCourses.map(\.isProved), isPartial: run.judgement.isPartial,
        findings: run.queues(of: kind).flatMap(\.findings))
    }
  }
}

extension [CompareResult] {
  /// Each run once, wherever its files lie and however often they were named; those that repeat a
  /// schedule and seed follow the first that has it.
  package var distinctRuns: [CompareResult] {
    var known: Set<CompareResult> = []
    let distinct = filter { known.insert($0.withoutPlace).inserted }
    var places: [RunSeed: Int] = [:]
    var groups: [[CompareResult]] = []
    for result in distinct {
      let seed = RunSeed(result)
      if let place = places[seed] {
        groups[place].append(result)
      } else {
        places[seed] = groups.count
        groups.append([result])
      }
    }
    return groups.flatMap(\.self)
  }
}

/// What repeats of a run have in common: the plan.
package struct RunSeed: Hashable, Sendable {
  private var name: String
  private var seed: UInt64
  private var system: String

  /// That of a comparison.
  package init(_ result: CompareResult) {
    name = result.run.schedule.name
    seed = result.run.identity.seed
    system = result.run.identity.systemName + " " + result.run.identity.systemVersion
  }
}

extension CompareResult {
  /// The comparison without what depends on where its files are and who asks.
  fileprivate var withoutPlace: CompareResult {
    var result = self
    result.expectation = nil
    result.run.forgetPlace()
    result.control?.forgetPlace()
    return result
  }
}

extension RunResult {
  fileprivate mutating func forgetPlace() {
    identity.directory = ""
    reproduce = ""
  }
}
