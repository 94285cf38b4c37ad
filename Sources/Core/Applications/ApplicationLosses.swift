package import Environment
package import Harness
package import Operations

/// What became of the messages of an application, and who answers for those that are gone. The
/// broker answers for every confirmed message that the application's choices do not explain.
package struct ApplicationLosses: Sendable {
  /// A message that is gone, or may be.
  package struct MissingMessage: Sendable {
    /// Nil if the broker lost it.
    package let finding: ApplicationFinding.Kind?
    package let publisher: Int
    /// Empty if it reached no queue.
    package let queue: String
    package let publishedAt: Instant
    /// Where its label is in apps/publishes.bin, for `LabelReader`.
    package let labelOffset: Int
    package var isConfirmed = false
    package var isByName = false
    /// The queue that should have delivered it, which differs from `queue` for a dead letter.
    package var lostIn = ""
  }

  /// Reads the label at an offset of apps/publishes.bin: a byte with its length, and its text.
  package typealias LabelReader = (Int) -> String?

  package private(set) var findings: [ApplicationFinding]
  package private(set) var programs: [ApplicationRecord.Program]
  package let explained: [MessageID: ExemptionCount]
  package let missing: [MissingMessage]
  package let folding: FoldedHistory
  /// Nil under the rules of a release that did not follow dead letters.
  package private(set) var summary: ApplicationSummary?
  /// Nil unless the run is part of a rehearsal.
  package let migration: MigrationAudit?
  /// Nil without patterns.
  package let work: WorkAudit?

  package init(_ history: MessageTrails, plan: TestPlan, labels: @escaping LabelReader) {
    var plan = plan
    plan.application?.options.accepted += history.record.migration?.accepted ?? []
    let options = plan.application?.options ?? ApplicationOptions()
    work = history.record.work.map {
      WorkAudit($0, options: options, deadline: LivenessPlan(plan).progressDeadline)
    }
    let hasChecked =
      !options.checks.isEmpty && !history.record.findings.contains { $0.kind == .checkInconclusive }
    let hasEvidence = history.record.version >= 6 && (work?.isConclusive ?? hasChecked)
    var judge = LossJudge(history, plan: plan, labels: labels)
    judge.hasEndToEndEvidence = hasEvidence
    judge.judgeAll()
    migration = history.record.migration.map { MigrationAudit($0, history) }
    findings = judge.findings + (migration?.findings ?? []) + (work?.findings ?? [])
    for missed in history.record.points.filter({ $0.at == nil }).grouped(by: \.program) {
      let names = missed.map(\.point.rawValue).joined(separator: ", ")
      findings.add(.pointMissed, of: missed[0].program, count: missed.count, names)
    }
    explained = judge.explained
    missing = judge.missing
    folding = judge.folding
    programs = history.record.programs
    if plan.criteria.rules.keepsAccount {
      let audit = BacklogAudit(history, walk: judge.walk, plan: plan)
      // Stoat's generated consumers keep a backlog on purpose.
      if history.record.migration?.hasOwnClients != true { audit.judge(adding: &findings) }
      summary = ApplicationSummary(
        retried: history.trails.count(where: \.wasRetried) + judge.retriedByCopy,
        backlogs: audit.backlogs,
        owners: history.record.owners, isOfMigration: migration != nil,
        points: history.record.points, promised: work?.promised)
      includeGaps(of: history)
    }
    findings.removeAll { $0.program >= programs.count }
    // What a consumer did with its messages is for the check to say.
    if plan.application?.options.checks.isEmpty == false {
      findings.removeAll { $0.kind == .unknownHandling }
    }
    // Whatever else went wrong may follow from the missing feature.
    if findings.contains(where: \.kind.preventsTest) {
      findings.removeAll { !$0.kind.preventsTest && $0.verdict != .valid }
    }
    for index in findings.indices {
      findings[index].isExplanation = hasEvidence && findings[index].kind.isGuess
      findings[index].isAccepted = options.accepts(
        findings[index].kind.rawValue, of: findings[index].program)
    }
    let order = ApplicationFinding.Kind.allCases
    findings.sort {
      (order.firstIndex(of: $0.kind) ?? 0, $0.program) < (
        order.firstIndex(of: $1.kind) ?? 0, $1.program
      )
    }
  }

  /// A publisher without confirms has recovered only once its messages arrive again.
  private mutating func includeGaps(of history: MessageTrails) {
    var gapStarts: [Instant?] = programs.map { _ in nil }
    for trail in history.trails where trail.wasSent && trail.facts?.awaitsConfirm == false {
      let program = history.program(of: trail.id.client)
      guard program < programs.count else { continue }
      if !trail.wasSeen {
        gapStarts[program] = gapStarts[program] ?? trail.publishedAt
      } else if let start = gapStarts[program].take(), programs[program].recoveries > 0 {
        programs[program].longestRecovery = max(
          programs[program].longestRecovery, trail.publishedAt - start)
      }
    }
  }
}

extension ApplicationLosses.MissingMessage {
  init(
    _ trail: MessageTrail, finding: ApplicationFinding.Kind?, lostIn: QueueID,
    in history: MessageTrails
  ) {
    self.init(
      finding: finding, publisher: history.program(of: trail.id.client),
      queue: history.name(of: trail.queue), publishedAt: trail.publishedAt,
      labelOffset: trail.facts?.labelOffset ?? 0, isConfirmed: trail.isConfirmed,
      isByName: trail.facts?.isByName == true, lostIn: history.name(of: lostIn))
  }
}
