import Environment
import Harness
import Judging
import Operations

/// The sentences below the table of a summary.
///
/// An invalid run shows only what made it invalid, and a warning about Stoat's own work. Any other
/// run also shows excused losses and the violations that do not affect its verdict, because they
/// qualify a pass.
struct SummaryFindings {
  /// The violations to show, other than those of the brokers' logs.
  let violations: [Violation]

  private let result: CompareResult
  private let logs: Violation?
  private let faults: [FaultSpan]
  private let unknowns: [String]
  private let warning: String?
  private let excusedLosses: [String]
  /// The most serious violation that is a known bug, or resembles one.
  private let known: ClaimViolation?
  private let advice: DoubtAdvice?
  /// How much is left to `--verbose` in any layout.
  private let omitted: (violations: Int, others: [String])
  private var run: RunResult { result.run }

  /// `untested` is the number of guarantees that the run did not test.
  init(_ result: CompareResult, untested: Int) {
    let run = result.run
    let all = Violation.all(in: run)
    let shown = all.filter { $0.isRequired || run.verdict != .invalid }
    self.result = result
    violations = shown.filter { !$0.isAboutLogs }
    logs = shown.first { $0.isAboutLogs }
    faults = run.faultSpans
    unknowns = Self.unknowns(in: run)
    known = ClaimTable(result).violations.first { !$0.bugs.isEmpty || $0.cause?.lead != nil }
    advice = result.verdict == .unknown ? DoubtAdvice(result) : nil
    let remarks = run.remarks
    let own = run.warnings.first { !$0.spoilsRun && [.leftovers, .other].contains($0.kind) }
    warning = own?.text ?? (run.verdict == .invalid ? nil : remarks.first)
    // An application's findings say the same as its exemptions.
    let isApplication = run.applicationKind != nil
    excusedLosses = isApplication || run.verdict == .invalid ? [] : run.excusedLosses
    let counts = [
      (warning == nil ? remarks.count : remarks.count - 1, "warning"),
      (isApplication ? 0 : run.exemptions.count - excusedLosses.count, "exemption"),
      (isApplication ? 0 : untested, "untested guarantee"),
    ]
    omitted = (all.count - shown.count, counts.filter { $0.0 > 0 }.map { Readable.counted($0, $1) })
  }

  /// The first `shown` violations, of which the first `examples` have a counterexample.
  func lines(_ layout: SummaryLayout, shown: Int, examples: Int) -> [String] {
    var lines = faultLine(layout)
    for (index, violation) in violations.prefix(shown).enumerated() {
      lines += layout.paragraph(
        sentence(about: violation), tone: violation.isRequired ? .bad : .plain, rest: "    ")
      if index < examples, violation.isRequired {
        lines += example(of: violation, layout)
      } else if index == 0, namesBehaviours {
        lines += groupLines(about: violation, layout)
      }
    }
    lines += causeLines(layout) + logLines(layout) + unknownLines(layout) + controlLines(layout)
    lines += excusedLosses.flatMap { layout.paragraph($0) }
    if let limits = run.linearizabilityLimits, !namesBehaviours {
      lines += layout.paragraph(limits, tone: .faint)
    }
    if let warning {
      let wordings = ["Warning: \(Self.ended(warning))", "There is a warning; see --verbose."]
      lines += layout.paragraph(oneOf: wordings, limit: 4, tone: .doubtful)
    }
    if let changes = ChangeList([run]).sentence {
      lines += layout.paragraph(changes, tone: .faint)
    }
    return lines + omissionLines(layout, hidden: violations.count - shown)
  }

  /// The behaviours behind the first failure take precedence over all other details.
  var namesBehaviours: Bool { run.hasBehaviours && violations.first?.isRequired == true }

  private static func ended(_ text: String) -> String { text.hasSuffix(".") ? text : text + "." }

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

  /// Such as `Quorum queues violated no-orphans 20 times: messages were stuck unacked.`
  private func sentence(about violation: Violation) -> String {
    let finding = violation.finding
    let subject =
      violation.isAboutCluster ? "the cluster" : "\(run.name(of: violation.kind)) queues"
    let isCounted = !violation.isLoss && finding.guarantee.added == nil && finding.violations > 1
    let times = isCounted ? " " + Readable.counted(finding.violations, "time") : ""
    let status = violation.isRequired ? "" : ", which is not required"
    let required = violation.guarantees.first { guarantee in
      run.queues(of: violation.kind).contains { $0.decides(guarantee) && $0.violates(guarantee) }
    }
    let guarantee = (required ?? finding.guarantee).rawValue
    return Readable.sentence(subject)
      + " violated \(guarantee)\(times)\(status): \(violation.clause)."
  }

  /// A counterexample that does not fit is left to the command under `Next`.
  private func example(of violation: Violation, _ layout: SummaryLayout) -> [String] {
    let timing = violation.timing(among: faults).map { " (\($0))" } ?? ""
    let first = violation.finding.witnesses.first.map { "First\(timing): \($0.text)" }
    return groupLines(about: violation, layout) + detail(oneOf: first.map { [$0] } ?? [], layout)
  }

  private func detail(oneOf wordings: [String], limit: Int = 5, _ layout: SummaryLayout) -> [String]
  {
    layout.paragraph(
      oneOf: wordings.map(Self.ended) + [""], limit: limit, first: "  ", rest: "    ")
  }

  /// The group of the queue that the counterexample comes from, and how many others are affected.
  private func groupLines(about violation: Violation, _ layout: SummaryLayout) -> [String] {
    let finding = violation.finding
    let affected = run.queues(of: violation.kind).filter {
      $0.finding(finding.guarantee)?.judgement == .violated
    }
    guard let queue = affected.first(where: { $0.description.id == finding.queue }) else {
      return []
    }
    let count = Set(affected.map(\.groupID)).count
    let wordings = Violation(queue: queue, finding: finding).groupWordings(in: run).map {
      count > 1 ? "In \(count) groups. \($0)" : $0
    }
    return detail(oneOf: wordings, limit: run.hasBehaviours ? 8 : 5, layout)
  }

  private func causeLines(_ layout: SummaryLayout) -> [String] {
    guard let known else { return [] }
    let whole = ([known.consequence] + known.causeLines.map(\.plainText)).joined(separator: " ")
    let brief = "\(known.consequence) (\(Readable.sentence(known.briefCause)).)"
    return layout.paragraph(oneOf: [whole, brief, ""], limit: layout.isCompact ? 2 : 4)
  }

  private func logLines(_ layout: SummaryLayout) -> [String] {
    guard let logs else { return [] }
    let measures = run.queues(of: logs.kind).first?.measures ?? []
    let patterns = measures.compactMap { measure -> String? in
      guard case .log(let name) = measure.key, case .count(let count) = measure.value, count > 0
      else { return nil }
      return "\(Readable.count(count)) \(name)"
    }
    let total = Readable.counted(max(1, logs.finding.violations), "line")
    let isExpected = !logs.isRequired && run.logsOnlyNotices
    let title = layout.list(
      patterns.isEmpty ? [total] : patterns,
      title: isExpected
        ? "Log entries that the faults explain"
        : "Broker errors (clean-logs\(logs.isRequired ? "" : ", not required"))",
      tone: isExpected ? .faint : logs.isRequired ? .bad : .doubtful)
    return title
      + run.crashGroups.prefix(layout.isCompact ? 0 : 3).flatMap {
        layout.paragraph($0.line, first: "  ", rest: "    ")
      }
  }

  private func unknownLines(_ layout: SummaryLayout) -> [String] {
    guard let reason = advice?.cause ?? unknowns.first else { return [] }
    let count = unknowns.count > 1 ? " (1 of \(Readable.count(unknowns.count)) reasons)" : ""
    let step = advice.map { " " + $0.step } ?? ""
    let wordings = [
      "Unknown\(count): \(Self.ended(reason))\(step)",
      "Unknown\(count): \(Readable.shortened(reason, to: 300))\(step)",
      "Part of the result is unknown.",
    ]
    return layout.paragraph(oneOf: wordings, limit: layout.isCompact ? 1 : 8, tone: .doubtful)
  }

  private func controlLines(_ layout: SummaryLayout) -> [String] {
    guard let control = result.control else { return [] }
    let title = "Control run without faults: \(control.verdict.rawValue)"
    if control.verdict == .valid { return [title] }
    let violation = Violation.all(in: control).first { $0.isRequired }
    let reason =
      violation.map { "\($0.kind.displayName): \($0.clause)" } ?? Self.unknowns(in: control).first
    return layout.paragraph(
      oneOf: [title + (reason.map { " (\($0))" } ?? ""), title], limit: 4,
      tone: control.verdict.tone)
  }

  /// `hidden` violations did not fit.
  private func omissionLines(_ layout: SummaryLayout, hidden: Int) -> [String] {
    let count = hidden + omitted.violations
    let isAnyShown = hidden < self.violations.count || logs != nil
    let noun = isAnyShown ? "more violation" : "violation"
    let violations = count > 0 ? [Readable.counted(count, noun)] : []
    let wordings = [violations + omitted.others, violations].map {
      $0.isEmpty ? "" : "--verbose also shows \(Readable.list($0))."
    }
    return layout.paragraph(oneOf: wordings, limit: 2, tone: hidden > 0 ? .doubtful : .faint)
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
          "for \(type.name) queues, \(guarantee.rawValue) is \(open.words): "
            + open.reason)
      }
    }
    for type in types where !type.queues.contains(where: { $0.decides(.linearizableFIFO) }) {
      guard case .unknown(let reason)? = type.judgement(of: .linearizableFIFO) else { continue }
      reasons.append("for \(type.name) queues, linearizability is unknown: \(reason)")
    }
    return reasons
  }
}
