import Environment
import Harness
package import Judging
import Operations

/// report.md: a summary that fits a pull-request comment, then the main results.
///
/// Phases, broker events and all examples of a violation are only in the HTML report.
package struct MarkdownReport {
  /// The most examples of a violation.
  private static let exampleLimit = 3

  let result: CompareResult
  let files: [ReportFile]
  private let scenarioSummary: String?
  var run: RunResult { result.run }

  /// A report on `result`; `files` are named at its end.
  package init(_ result: CompareResult, files: [ReportFile] = [], scenarioSummary: String? = nil) {
    self.result = result
    self.files = files
    self.scenarioSummary = scenarioSummary
  }

  /// The report, with a newline at its end.
  package var text: String {
    let sections = [
      opening, section("Violations", violations), section("Broker crashes", crashes),
      section("Guarantees", guarantees), section("Counts and times", figures),
      section("Latency", latency), section("Faults", faults), section("Control run", control),
      section("Exemptions", MarkdownText.list(run.exemptions.map(MarkdownText.plain))),
      section("Warnings", warnings), section("Configuration", ConfigurationSection(run).markdown),
      section("Not tested or unknown", openFindings), section("Environment", environment),
      section("Threats to validity", MarkdownText.list(ThreatsToValidity(result).items)),
      section("Files", fileList),
    ]
    return sections.filter { !$0.isEmpty }.joined(separator: "\n\n") + "\n"
  }

  private func section(_ title: String, _ body: String) -> String {
    body.isEmpty ? "" : "## \(title)\n\n\(body)"
  }

  private var opening: String {
    let summary = RunSummary(result)
    let title =
      "# \(run.queuesInTitle) of \(MarkdownText.plain(run.identity.system)) in the scenario "
      + MarkdownText.code(run.schedule.name)
    let rows = summary.rows.map { row in row.map { MarkdownText.plain($0) } }
    let outcomes = (result.outcomes ?? []).map { MarkdownText.plain("Expectation \($0.line)") }
    let parts: [String] = [
      title, "**Verdict: \(result.verdict.rawValue).** " + MarkdownText.plain(summary.headline),
      run.queues.isEmpty ? "" : table(summary.header, rows),
      scenarioSummary.map { "Scenario: " + MarkdownText.plain($0) } ?? "",
      MarkdownText.plain(summary.notTested ?? ""), MarkdownText.list(outcomes), "Reproduce:",
      MarkdownText.block([run.reproduce]),
    ]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  /// A table with a label and then one figure per queue type in each row.
  private func table(_ headings: [String], _ rows: [[String]]) -> String {
    MarkdownText.table(headings, figures: Set(headings.indices.dropFirst()), rows)
  }

  private var figures: String {
    if run.queues.isEmpty { return "" }
    let all = FigureTable(run)
    let types = run.queueTypes
    let details = all.details.filter { measure in
      measure.unit == .time || types.contains { $0.hasAny(measure) }
    }
    let others = all.otherMeasures.map { ReportedMeasure($0, meaning: "") }
    let rows = (all.measures + details + others).map { measure -> [String] in
      [MarkdownText.plain(measure.label)] + types.map { Readable.figure($0.figure(of: measure)) }
    }
    let legend = all.measures.filter { measure in
      measure.concern != .neutral && types.contains { $0.hasAny(measure) }
    }
    let notes = legend.map { "**\($0.label)**: \($0.meaning)" } + absences
    let parts = [table([""] + run.kinds.map(\.displayName), rows), MarkdownText.list(notes)]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  private var latency: String {
    let (headings, rows) = (LatencyTable.headings, LatencyTable(run).rows)
    if rows.isEmpty { return "" }
    return MarkdownText.table(headings, figures: Set(headings.indices.dropFirst(2)), rows)
      + "\n\n" + LatencyTable.note
  }

  /// Why figures are missing where a checker said so.
  private var absences: [String] {
    run.queues.flatMap { queue in
      queue.measures.compactMap { measure in
        guard case .absent(let reason) = measure.value, !reason.isEmpty else { return nil }
        let label = MeasureCatalogue.measure(measure.key)?.label ?? measure.key.description
        return MarkdownText.plain(
          "no \(label) of \(run.label(of: queue)): \(reason)")
      }
    }
  }

  private var guarantees: String {
    if run.queues.isEmpty { return "" }
    let types = run.queueTypes
    let rows = FigureTable(run).guarantees.map { guarantee -> [String] in
      [guarantee.rawValue, MarkdownText.plain(guarantee.facts.promise)]
        + types.map { cell(guarantee, of: $0) }
    }
    let headings = ["guarantee", "meaning"] + run.kinds.map(\.displayName)
    return MarkdownText.table(headings, rows)
      + "\n\nBold: the verdict depends on it. +: claimed, so only a violation affects the verdict."
  }

  private func cell(_ guarantee: Guarantee, of type: QueueTypeResult) -> String {
    let words = type.finding(guarantee).words
    if type.queues.contains(where: { $0.decides(guarantee) }) { return "**\(words)**" }
    return type.queues.contains { $0.claimed.contains(guarantee) } ? words + " +" : words
  }

  private var violations: String {
    run.violations.map { violation in
      let guarantee = violation.finding.guarantee
      let note = violation.isRequired ? "" : " (not required)"
      let title =
        "### \(MarkdownText.plain(violation.subject(in: run))): \(guarantee.rawValue)\(note)"
      let examples = violation.finding.witnesses
        .prefix(violation.isRequired ? Self.exampleLimit : 1)
        .map { "\(offset($0.from)): \(MarkdownText.plain(Readable.shortened($0.text, to: 400)))" }
      let group = MarkdownText.plain(violation.groupSentence(in: run) ?? "")
      let parts = [
        title, MarkdownText.plain(violation.sentence), group, MarkdownText.list(examples),
      ]
      return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }.joined(separator: "\n\n")
  }

  /// An instant since the run's origin, as in the history.
  func offset(_ instant: Instant) -> String {
    Readable.offset(instant - .zero)
  }
}
