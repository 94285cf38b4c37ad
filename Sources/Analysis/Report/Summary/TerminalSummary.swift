import Environment
import Harness
package import Judging
import Operations

/// The result of a run on one screen. `RunReport` is the full form.
package struct TerminalSummary {
  /// The most rows that a summary fills on a terminal of 80 columns or more.
  package static let maximumRows = 35

  private let result: CompareResult
  private let style: TerminalStyle
  private let footer: SummaryFooter
  private let rowLimit: Int
  private let summary: RunSummary
  private let violations: [DistinctViolation]
  private let logs: DistinctViolation?
  private let faults: [FaultSpan]
  private let unknowns: [String]
  private var run: RunResult { result.run }

  /// A summary that leaves `reserved` rows, at most 4, for what the command prints after it.
  package init(
    _ result: CompareResult, style: TerminalStyle, footer: SummaryFooter = SummaryFooter(),
    reserved: Int = 0
  ) {
    let all = DistinctViolation.all(in: result.run)
    self.result = result
    self.style = style
    self.footer = footer
    // The findings about an application are never shortened.
    rowLimit =
      Self.maximumRows - reserved
      + (ApplicationSection(result.run)?.lines(SummaryLayout(style: style)).count ?? 0)
    summary = RunSummary(result)
    violations = all.filter { !$0.isAboutLogs }
    logs = all.first { $0.isAboutLogs }
    faults = result.run.faultSpans
    unknowns = Self.unknowns(in: result.run)
  }

  /// The summary, without a newline at its end.
  ///
  /// Where it is too long, counterexamples get shorter and blank lines go; then there are fewer
  /// counterexamples; last, all else is compacted.
  package var text: String {
    let compact = SummaryLayout(style: style, isCompact: true)
    let most = min(violations.count, Self.maximumRows / 2)
    let forms: [(length: Int, isSpaced: Bool)] = [(3, true), (2, true), (2, false), (1, false)]
    for layout in [SummaryLayout(style: style), compact] {
      for shown in (min(1, most)...most).reversed() {
        for form in forms {
          let parts = sections(layout, shown: shown, exampleLength: form.length)
          let gap: [String] = form.isSpaced ? [""] : []
          let lines: [String] = Array(parts.joined(separator: gap))
          if rows(of: lines) <= rowLimit { return lines.joined(separator: "\n") }
        }
      }
    }
    let least: [String] = sections(compact, shown: 0, exampleLength: 1).flatMap { $0 }
    return least.joined(separator: "\n")
  }

  /// Only the answer and the verdict.
  package var brief: String {
    let layout = SummaryLayout(style: style)
    let answer = layout.paragraph(summary.headline, limit: 4, tone: .strong, rest: "")
    let verdict = layout.paragraph(result.verdictLine, tone: result.verdict.tone)
    return (answer + verdict).joined(separator: "\n")
  }

  /// Only paths and commands are longer than the width, and they have no colour codes.
  private func rows(of lines: [String]) -> Int {
    let width = max(80, style.width)
    return lines.reduce(0) { sum, line in
      let isSingle = line.isEmpty || line.unicodeScalars.contains("\u{1B}")
      return sum + (isSingle ? 1 : (line.count + width - 1) / width)
    }
  }

  private func sections(_ layout: SummaryLayout, shown: Int, exampleLength: Int) -> [[String]] {
    var opening: [String] = layout.isCompact ? [] : layout.paragraph(run.titleLine, tone: .faint)
    opening += layout.paragraph(summary.headline, limit: 4, tone: .strong, rest: "")
    var findings = faultLine(layout)
    for violation in violations.prefix(shown) {
      findings += lines(about: violation, layout, exampleLength: exampleLength)
    }
    if shown < violations.count {
      let more = Readable.counted(violations.count - shown, "more violation")
      findings += layout.paragraph("\(more); --verbose shows all.", tone: .doubtful)
    }
    findings += logLine(layout)
    for group in run.crashGroups.prefix(layout.isCompact ? 0 : 3) {
      findings += layout.paragraph(group.line, limit: 2, first: "  ", rest: "    ")
    }
    findings += layout.first(
      of: unknowns, title: "Unknown", limit: layout.isCompact ? 1 : 3, tone: .doubtful)
    findings += controlLines(layout)
    // An application's findings say the same as its exemptions.
    let exemptions = run.applicationKind == nil ? run.exemptions : []
    findings += layout.first(of: exemptions, title: "Exempt", limit: 2, tone: .faint)
    findings += layout.first(of: run.remarks, title: "Warning", limit: 2, tone: .doubtful)
    if let changes = ChangeList([run]).sentence {
      findings += layout.paragraph(changes, limit: 8, tone: .faint)
    }
    if run.applicationKind == nil {
      findings += layout.list(summary.untested.map(\.rawValue), title: "Not tested", tone: .faint)
    }
    var closing = layout.paragraph(result.verdictLine, tone: result.verdict.tone)
    closing += footer.lines(of: result, layout)
    let all: [[String]] = [
      opening, layout.lines(of: summary.table), findings,
      ApplicationSection(run)?.lines(layout) ?? [], closing,
    ]
    return all.filter { !$0.isEmpty }
  }

  private func faultLine(_ layout: SummaryLayout) -> [String] {
    let courses = run.faultCourses
    let skipped = run.judgement.stepCourses.count - courses.count
    if courses.isEmpty, skipped > 0 { return ["Faults: none; every step was skipped"] }
    if courses.isEmpty { return [run.isImported ? "Faults: none recorded" : "Faults: none"] }
    let unverified = courses.count { !$0.isProved }
    let verification =
      unverified == 0 ? "all verified" : "\(unverified) of \(courses.count) steps not verified"
    let state = skipped == 0 ? verification : "\(verification), \(skipped) skipped"
    let items = faults.map { fault -> String in
      let start = Readable.offset(fault.from - .zero)
      guard let end = fault.undone, end - fault.from >= .seconds(1) else {
        return "\(fault.label) at \(start)"
      }
      return "\(fault.label) at \(start.dropLast(2))–\(Readable.offset(end - .zero))"
    }
    return layout.list(items.isEmpty ? ["none began"] : items, title: "Faults (\(state))")
  }

  private func lines(
    about violation: DistinctViolation, _ layout: SummaryLayout, exampleLength: Int
  ) -> [String] {
    var notes = violation.guarantees.map(\.rawValue)
    if !violation.isLoss, violation.finding.guarantee.added == nil, violation.finding.violations > 1
    {
      notes.append(Readable.counted(violation.finding.violations, "time"))
    }
    if !violation.isRequired { notes.append("not required") }
    let subject = violation.isAboutCluster ? "all nodes" : violation.kind.displayName
    var title = layout.paragraph(
      "\(subject): \(violation.clause) (\(notes.joined(separator: ", ")))",
      limit: 2, tone: violation.isRequired ? .bad : .doubtful, rest: "    ")
    if let group = groupLine(about: violation) {
      title += layout.paragraph(group, limit: min(2, exampleLength), first: "  ", rest: "    ")
    }
    guard let witness = violation.finding.witnesses.first else { return title }
    let timing = violation.timing(among: faults).map { " (\($0))" } ?? ""
    return title
      + layout.paragraph(
        "First\(timing): \(witness.text)", limit: exampleLength, first: "  ", rest: "    ")
  }

  /// The group of the queue that the counterexample comes from, and how many others are affected.
  private func groupLine(about violation: DistinctViolation) -> String? {
    let finding = violation.finding
    let affected = run.queues(of: violation.kind).filter {
      $0.finding(finding.guarantee)?.judgement == .violated
    }
    guard let queue = affected.first(where: { $0.description.id == finding.queue }),
      let sentence = Violation(queue: queue, finding: finding).groupSentence(in: run)
    else { return nil }
    let count = Set(affected.map { GroupPlan.id(inQueueName: $0.description.name) }).count
    return count > 1 ? "In \(count) groups. \(sentence)" : sentence
  }

  private func logLine(_ layout: SummaryLayout) -> [String] {
    guard let logs else { return [] }
    let measures = run.queues(of: logs.kind).first?.measures ?? []
    let patterns = measures.compactMap { measure -> String? in
      guard case .log(let name) = measure.key, case .count(let count) = measure.value, count > 0
      else { return nil }
      return "\(Readable.count(count)) \(name)"
    }
    let total = Readable.counted(max(1, logs.finding.violations), "line")
    return layout.list(
      patterns.isEmpty ? [total] : patterns,
      title: "Broker errors (clean-logs\(logs.isRequired ? "" : ", not required"))",
      tone: logs.isRequired ? .bad : .doubtful)
  }

  private func controlLines(_ layout: SummaryLayout) -> [String] {
    guard let control = result.control else { return [] }
    let title = "Control run without faults: \(control.verdict.rawValue)"
    if control.verdict == .valid { return [title] }
    let violation = DistinctViolation.all(in: control).first { $0.isRequired }
    let reason =
      violation.map { "\($0.kind.displayName): \($0.clause)" } ?? Self.unknowns(in: control).first
    return layout.paragraph(
      title + (reason.map { " (\($0))" } ?? ""), limit: 2, tone: control.verdict.tone)
  }

  /// Why the verdict is unknown, or would be without the violations; then why linearizability is.
  private static func unknowns(in run: RunResult) -> [String] {
    var reasons = run.doubts
    let types = run.queueTypes
    for guarantee in run.guarantees {
      for type in types {
        let open = type.queues.lazy.compactMap { $0.openFinding(guarantee) }.first { $0.isRequired }
        guard let open else { continue }
        reasons.append(
          "\(type.kind.displayName) \(guarantee.rawValue) \(open.words): \(open.reason)")
      }
    }
    for type in types where !type.queues.contains(where: { $0.decides(.linearizableFIFO) }) {
      guard case .unknown(let reason)? = type.judgement(of: .linearizableFIFO) else { continue }
      reasons.append("\(type.kind.displayName) linearizability: \(reason)")
    }
    return reasons
  }
}
