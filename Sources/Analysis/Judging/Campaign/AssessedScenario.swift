package import Harness
package import Operations

/// One scenario of an assessment, with its runs.
package struct AssessedScenario: Sendable {
  /// Why the scenario is in the assessment.
  package enum Role: Hashable, Sendable {
    /// The control: no faults.
    case baseline
    case fault
    case bug(KnownBug)
  }

  package var name: String
  /// The fault in plain words.
  package var title: String
  package var role: Role
  /// The plan of its first run; nil if it is excluded.
  package var plan: TestPlan?
  /// Why it does not apply to this assessment; nil if it does.
  package var exclusion: String?
  /// Whether the user named it, so that it stays listed whatever the broker turns out to be.
  package var isChosen = false
  package var results: [CompareResult] = []
  package var unfinished: [UnfinishedRun] = []

  package init(name: String, title: String, role: Role, exclusion: String? = nil) {
    self.name = name
    self.title = title
    self.role = role
    self.exclusion = exclusion
  }

  package var bug: KnownBug? { if case .bug(let bug) = role { bug } else { nil } }

  /// The runs that show the symptoms of its bug.
  package var reproductions: [CompareResult] {
    guard let bug else { return [] }
    return results.filter { bug.isShown(by: $0.run) }
  }

  /// The runs that left a question open for some queue type, unless they reproduced the bug.
  package var inconclusive: [CompareResult] {
    results.filter { result in
      let run = result.run
      if bug?.isShown(by: run) == true { return false }
      return RunFindings(result, for: .assessment).doubt != nil
    }
  }

  /// The queues of a type from all runs: counts are added, and the worst time counts.
  package func pooled(_ kind: QueueKind) -> QueueTypeResult {
    QueueTypeResult(kind: kind, queues: results.flatMap { $0.run.queues(of: kind) })
  }

  /// The confirmed messages lost in all runs. Zero only if every run was conclusive, else nil.
  package func lost(_ kind: QueueKind) -> Int? {
    let total = pooled(kind).count(.lost) ?? 0
    if total > 0 { return total }
    let isKnown = results.allSatisfy { result in
      let type = QueueTypeResult(kind: kind, queues: result.run.queues(of: kind))
      return RunLosses(result.run, kind) != nil && type.verdict != .unknown
    }
    return isKnown && !results.isEmpty ? 0 : nil
  }

  /// The run that lost the most messages of a type; of equal runs, the first with the worst
  /// verdict.
  package func worstRun(for kind: QueueKind) -> CompareResult? {
    func rank(_ result: CompareResult) -> (Int, Verdict) {
      (result.run.losses(of: kind)?.total ?? 0, result.verdict)
    }
    return results.max { rank($0) < rank($1) }
  }

  /// Whether a run violated something that counts. Documented losses do not: they are what an
  /// assessment measures.
  package func hasViolation(in run: RunResult) -> Bool {
    RunFindings(CompareResult(run: run), for: .assessment).verdict == .invalid
  }
}
