package import Harness
package import Operations

/// What a set of scenarios showed about one broker version and configuration.
package struct Assessment: Sendable {
  /// The baseline's plan, which states the configuration.
  package var plan: TestPlan
  package var scenarios: [AssessedScenario]
  package var budget: Duration
  package var elapsed = Duration.zero
  /// The command that repeats the assessment.
  package var command = ""
  /// The command that makes the runs for which the budget was too small; nil if there are none.
  package var continuation: String? {
    didSet { if continuation != nil { formatVersion = 4 } }
  }
  /// False for the embedded broker, whose results say nothing about RabbitMQ.
  package var isRabbitMQ = true
  /// Such as `the simulator`; nil if only a run can name the system.
  package var systemName: String?
  package var migration = AssessedMigration()
  /// Whether the two versions ran most scenarios at the same time.
  package var isPaired = false
  /// The version of assessment.json, which decides the rules of the verdict.
  var formatVersion = 3

  package init(plan: TestPlan, scenarios: [AssessedScenario], budget: Duration) {
    self.plan = plan
    self.scenarios = scenarios
    self.budget = budget
  }

  /// The queue types that are compared.
  package var kinds: [QueueKind] {
    let queues = plan.queues + (scenarios.first?.targetPlan?.queues ?? [])
    return QueueKind.allCases.filter(queues.map(\.kind).contains)
  }

  /// The version on which queues of a type ran; nil if none did.
  package func version(of kind: QueueKind) -> String? {
    results.first { $0.run.kinds.contains(kind) }?.run.identity.systemVersion
  }

  /// The versions that ran: today's, then any target version.
  package var versions: [String] {
    kinds.compactMap(version).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }

  package var results: [CompareResult] { scenarios.flatMap(\.results) }

  /// The scenarios that are not about a known bug and have results.
  package var measured: [AssessedScenario] {
    scenarios.filter { $0.bug == nil && !$0.results.isEmpty }
  }

  /// Whether the user's scenarios replace the standard set.
  package var isSelection: Bool { scenarios.contains(where: \.isChosen) }

  /// Whether some run injected a fault.
  package var hasTestedFault: Bool {
    results.contains { $0.run.faultCourses.contains(where: \.isProved) }
  }

  /// The scenarios that apply and lack a result.
  package var missing: [AssessedScenario] {
    scenarios.filter(\.isMissing)
  }

  /// The runs that ended with an error.
  package var failed: [UnfinishedRun] {
    scenarios.flatMap(\.unfinished).filter { $0.state == .failed }
  }

  /// The runs that do not meet the user's expectation.
  package var unexpected: [CompareResult] {
    results.filter { $0.outcomes?.allSatisfy(\.isMet) == false }
  }

  /// Invalid after a violation that counts, a reproduced bug or an unmet expectation. Otherwise
  /// valid only if every scenario that applies has run, every run was conclusive, and no evidence
  /// is missing.
  package var verdict: Verdict {
    let isViolated = scenarios.contains { scenario in
      !scenario.reproductions.isEmpty
        || scenario.results.contains { scenario.hasViolation(in: $0.run) }
    }
    if isViolated || !unexpected.isEmpty { return .invalid }
    let isComplete =
      hasTestedFault && missing.isEmpty && failed.isEmpty && migration.trial?.outcome != .failed
      && missingEvidence == nil
    return isComplete && scenarios.allSatisfy(\.inconclusive.isEmpty) ? .valid : .unknown
  }

  /// Why a long net tick time lengthens the runs; nil if it does not.
  package var netTickNote: String? {
    let tick = plan.cluster.netTick
    guard tick >= .seconds(10) else { return nil }
    return "With a net tick time of \(Readable.setting(tick)), the faults of the standard "
      + "scenarios last \(Int(tick / Duration.seconds(5))) times as long, so fewer runs fit the "
      + "budget. Raise --budget, or on nodes that Stoat starts pass --net-tick 5s, which also "
      + "shortens outages."
  }
}
