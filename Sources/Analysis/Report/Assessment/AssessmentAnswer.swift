import Harness
import Judging
import Operations

/// The opening sentences of an assessment: what was lost, what else failed, what is open.
struct AssessmentAnswer {
  private static let maxMissingNames = 8

  let assessment: Assessment
  let links: RunReportLinks

  var sentences: [RichText] {
    if assessment.results.isEmpty {
      let cause: [RichText] = assessment.continuation == nil ? [] : [gaps]
      return [.text("No run finished, so nothing is known.")] + cause
    }
    let answers = ApplicationAnswer.all(in: assessment.applicationResults.map(\.run))
    if !answers.isEmpty, assessment.hasTestedFault {
      let hasOtherRuns =
        assessment.applicationResults.count < assessment.results.count
        || !assessment.unexpected.isEmpty
      return (answers.map { RichText.text($0.text) } + [hasOtherRuns ? findings : "", gaps]).filter
      { !$0.isEmpty }
    }
    // Readers quote the first sentence, so it must not reassure them without a test.
    var all: [RichText] =
      assessment.verdict == .unknown ? [gaps, losses] : [losses, findings, gaps]
    if !assessment.hasTestedFault { all = [.text("No fault was tested."), findings, gaps] }
    return (all + [.text(assessment.migration.trial?.sentence ?? "")]).filter { !$0.isEmpty }
  }

  /// The scenarios with faults. A loss in the baseline is among the findings.
  private var rows: [AssessedScenario] { assessment.measured.filter { $0.role != .baseline } }

  private var losses: RichText {
    if rows.isEmpty { return "" }
    let kinds = assessment.kinds.filter { kind in rows.contains { $0.covers(kind) } }
    let clauses: [RichText] = kinds.map { loss(of: $0, isFirst: $0 == kinds.first) }
    return RichText(joining: clauses, separator: "; ") + .text(".")
  }

  private func loss(of kind: QueueKind, isFirst: Bool) -> RichText {
    let name =
      (isFirst ? Readable.sentence(kind.displayName) : kind.displayName) + " queues"
      + (assessment.versions.count > 1
        ? assessment.version(of: kind).map { " on " + $0 } ?? "" : "")
    let rows = rows.filter { $0.covers(kind) }
    let lossy = rows.filter { ($0.lost(kind) ?? 0) > 0 }
    let open = rows.filter { $0.lost(kind) == nil }
    let all = Readable.counted(rows.count, "scenario")
    var line = RichText()
    if !lossy.isEmpty {
      let total: Int = lossy.reduce(0) { $0 + ($1.lost(kind) ?? 0) }
      let lost = Readable.counted(total, "confirmed message")
      line += .text("\(name) lost \(lost) in \(lossy.count) of \(all)")
      line += names(lossy) { $0.worstRun(for: kind) }
    } else if open.count == rows.count {
      line += .text("\(name) have no conclusive result")
      return line + names(open) { $0.worstRun(for: kind) }
    } else {
      let share = open.isEmpty ? all : "\(rows.count - open.count) of \(all)"
      line += .text("\(name) lost no confirmed message in \(share)")
    }
    let queues = rows.flatMap { $0.pooled(kind).queues }
    let allowed = AllowedLosses.qualifier(of: queues) + AccountRemark.text(of: queues)
    if !allowed.isEmpty { line += .text(allowed) }
    if open.isEmpty { return line }
    line += .text(", and their loss is unknown in \(open.count)")
    return line + names(open) { $0.worstRun(for: kind) }
  }

  private var findings: RichText {
    var clauses: [RichText] = []
    let reproduced = assessment.scenarios.filter { !$0.reproductions.isEmpty }
    if !reproduced.isEmpty {
      let count = Readable.counted(reproduced.count, "known bug")
      let start: RichText = .text("separate runs reproduced \(count) of RabbitMQ")
      clauses.append(start + names(reproduced) { $0.reproductions.first })
    }
    let violated = assessment.scenarios.filter { scenario in
      scenario.reproductions.isEmpty
        && scenario.results.contains { scenario.hasViolation(in: $0.run) }
    }
    if !violated.isEmpty {
      let count = Readable.counted(violated.count, "scenario")
      let start: RichText = .text("guarantees that should hold were violated in \(count)")
      let runs = names(violated) { scenario in
        scenario.results.first { scenario.hasViolation(in: $0.run) }
      }
      clauses.append(start + runs)
    }
    if let first = assessment.unexpected.first {
      let count = Readable.counted(assessment.unexpected.count, "run")
      clauses.append(.link(count, to: links.url(of: first)) + .text(" did not meet --expect"))
    }
    if clauses.isEmpty { return "" }
    var line = RichText(joining: clauses, separator: "; ")
    if case .text(let start) = line.spans[0] { line.spans[0] = .text(Readable.sentence(start)) }
    return line + .text(".")
  }

  private var gaps: RichText {
    let failed = assessment.failed.count
    let open = assessment.scenarios.flatMap(\.inconclusive).count
    var parts = [missingScenarios].compactMap(\.self)
    if failed > 0 { parts.append(Readable.counted(failed, "failed run")) }
    if open > 0 { parts.append(Readable.counted(open, "inconclusive run")) }
    if !parts.isEmpty { return .text("The assessment is incomplete: \(Readable.list(parts)).") }
    if assessment.verdict == .unknown, assessment.missingEvidence != nil {
      return "The assessment is incomplete: a recommendation needs faults that it cannot inject."
    }
    guard assessment.verdict == .valid else { return "" }
    let scope = assessment.isSelection ? "Only the selected scenarios" : "Every planned scenario"
    let skipped = assessment.scenarios.count { $0.bug != nil && $0.results.isEmpty }
    let bugs = Readable.counted(skipped, "known bug was", "known bugs were")
    return .text(
      scope + " ran, with no other violation" + (skipped == 0 ? "." : "; \(bugs) not tested."))
  }

  private var missingScenarios: String? {
    let missing = assessment.missing
    if missing.isEmpty { return nil }
    var names = missing.prefix(Self.maxMissingNames).map {
      $0.role == .baseline ? "the baseline" : $0.name
    }
    if names.count < missing.count { names.append("\(missing.count - names.count) more") }
    let cause =
      assessment.continuation == nil
      ? "skipped or not finished"
      : "did not fit the budget of \(Readable.setting(assessment.budget))"
    return
      "\(Readable.counted(missing.count, "scenario")) \(cause) (\(names.joined(separator: ", ")))"
  }

  /// ` (losing, pause-leader)`, each linked to a run.
  private func names(
    _ scenarios: [AssessedScenario], run: (AssessedScenario) -> CompareResult?
  ) -> RichText {
    var shown: [RichText] = scenarios.prefix(4).map { .link($0.name, to: links.url(of: run($0))) }
    if scenarios.count > 4 { shown.append(.text("\(scenarios.count - 4) more")) }
    return .text(" (") + RichText(joining: shown, separator: ", ") + .text(")")
  }
}

extension Assessment {
  /// The runs of an application, without the reproductions of known bugs.
  var applicationResults: [CompareResult] {
    measured.flatMap(\.results).filter { $0.run.applicationKind != nil }
  }
}
