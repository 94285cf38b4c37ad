import Harness
package import Judging

/// The end of a terminal report: expectation, exit code, and what to do next.
package struct SummaryFooter: Sendable {
  /// The program as the user can type it.
  package var program = "stoat"
  /// The run or history as an argument of `check`, quoted for the shell; nil if it cannot be read
  /// again.
  package var argument: String?
  /// The path of the HTML report; nil if there is none.
  package var report: String?
  /// The exit code of the command; nil if it does not depend on the result.
  package var exitCode: Int32?
  /// Why an expectation does not apply, or how to ignore one that is not met.
  package var remark: String?

  package init() {}

  /// The footer on its own, to follow the full report.
  package func text(of result: CompareResult, style: TerminalStyle) -> String {
    lines(of: result, SummaryLayout(style: style)).joined(separator: "\n")
  }

  func lines(of result: CompareResult, _ layout: SummaryLayout) -> [String] {
    var lines = layout.paragraph(oneOf: outcome(of: result), limit: layout.isCompact ? 1 : 6)
    for text in Self.uncovered(in: result) { lines += layout.paragraph(text, tone: .bad) }
    if let report {
      lines += layout.verbatim("Report", report, fallback: "report.html in the run directory")
    }
    let next = nextStep(after: result)
    lines += layout.verbatim("Next", next.command, fallback: next.fallback)
    if result.run.reproduce.isEmpty { return lines }
    let stored = result.run.reproduce
    return lines
      + layout.verbatim(
        "Reproduce", runnable(stored), stored, fallback: "see report.md or --verbose")
  }

  /// A stored command with `program` in place of `stoat`, which may not be on the user's PATH.
  private func runnable(_ command: String) -> String {
    var words = command.split(separator: " ", omittingEmptySubsequences: false)
    guard let index = words.firstIndex(where: { !$0.contains("=") }), words[index] == "stoat"
    else { return command }
    words[index] = program[...]
    return words.joined(separator: " ")
  }

  /// What a met expectation does not predict, although it decides the exit code.
  private static func uncovered(in result: CompareResult) -> [String] {
    guard result.outcomes?.allSatisfy(\.isMet) == true else { return [] }
    let found = RunFindings(result, for: .test(isExpectationExplicit: true))
    var parts = found.violations.filter { $0.exemption != .expectation }.map {
      $0.signature.text + ($0.exemption == .documentedLoss ? " (a documented loss)" : "")
    }
    if let doubt = found.doubt { parts.append("the run is inconclusive: " + doubt.brief) }
    return parts.isEmpty
      ? [] : ["Not covered by the expectation: \(parts.joined(separator: "; "))."]
  }

  /// The exit code and the expectation, in full and in brief.
  private func outcome(of result: CompareResult) -> [String] {
    var full: [String] = exitCode.map { ["Exit code \($0)."] } ?? []
    var brief = full
    if let outcomes = result.outcomes {
      let unmet = outcomes.filter { !$0.isMet }.map(\.line).joined(separator: "; ")
      let terms = result.expectation?.text ?? ""
      full.append(unmet.isEmpty ? "As expected: \(terms)." : "Expectation \(unmet).")
      brief.append(unmet.isEmpty ? "The expectation was met." : "The expectation was not met.")
    }
    if let remark { full.append(remark) }
    return [full, brief].map { $0.joined(separator: " ") }
  }

  private func nextStep(after result: CompareResult) -> (command: String, fallback: String) {
    let isViolated = result.run.queues.contains { queue in
      queue.findings.contains { $0.judgement == .violated }
    }
    if !isViolated, result.verdict == .valid {
      let advice = "--verbose shows what was checked"
      return ("\(advice); \(program) scenarios lists other faults", advice)
    }
    let option = isViolated ? "--explain" : "--verbose"
    let advice = "run stoat check with \(option)"
    return (argument.map { "\(program) check \(option) \($0)" } ?? advice, advice)
  }
}
