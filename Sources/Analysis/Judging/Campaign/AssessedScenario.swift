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
  /// The same for the quorum queues, if they run apart on the target version.
  package var targetPlan: TestPlan?
  /// Whether its queue groups are those of the user's installation.
  package var testsGroups = false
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

  package var plans: [TestPlan] { [plan, targetPlan].compactMap(\.self) }

  /// Whether it has or was to have queues of this type.
  package func covers(_ kind: QueueKind) -> Bool {
    !results(of: kind).isEmpty || plans.flatMap(\.queues).contains { $0.kind == kind }
  }

  package func results(of kind: QueueKind) -> [CompareResult] {
    results.filter { $0.run.kinds.contains(kind) }
  }

  /// Whether it applies, and has no result for some queue type.
  package var isMissing: Bool {
    exclusion == nil
      && (results.isEmpty || QueueKind.allCases.contains { covers($0) && results(of: $0).isEmpty })
  }

  /// The results of one group of the installation; nil if it did not take part.
  package func narrowed(toGroup id: Int) -> AssessedScenario? {
    var part = self
    for index in results.indices {
      part.results[index].run.queues.removeAll {
        GroupPlan.id(inQueueName: $0.description.name) != id
      }
    }
    part.results.removeAll(where: \.run.queues.isEmpty)
    return testsGroups && !part.results.isEmpty ? part : nil
  }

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
    let results = results(of: kind)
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
    return results(of: kind).max { rank($0) < rank($1) }
  }

  /// Whether a run violated something that counts. Documented losses do not: they are what an
  /// assessment measures.
  package func hasViolation(in run: RunResult) -> Bool {
    RunFindings(CompareResult(run: run), for: .assessment).verdict == .invalid
  }
}

extension TestPlan {
  /// Whether a step kills every node at once.
  package var killsAllNodes: Bool { schedule.steps.contains { $0.fault == .kill(.all) } }
}
