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
  private let findings: SummaryFindings
  private var run: RunResult { result.run }

  /// A summary that leaves `reserved` rows, at most 4, for what the command prints after it.
  package init(
    _ result: CompareResult, style: TerminalStyle, footer: SummaryFooter = SummaryFooter(),
    reserved: Int = 0
  ) {
    self.result = result
    self.style = style
    self.footer = footer
    // The findings about an application are never shortened.
    rowLimit =
      Self.maximumRows - reserved
      + (ApplicationSection(result.run)?.lines(SummaryLayout(style: style)).count ?? 0)
    summary = RunSummary(result)
    findings = SummaryFindings(result, untested: summary.untested.count)
  }

  /// The summary, without a newline at its end.
  ///
  /// Where it is too long, blank lines and counterexamples go; then there are fewer violations;
  /// last, all else is compacted.
  package var text: String {
    let compact = SummaryLayout(style: style, isCompact: true)
    let most = min(findings.violations.count, Self.maximumRows / 2)
    let forms: [(examples: Int, isSpaced: Bool)] = [
      (most, true), (most, false), (1, true), (1, false), (0, false),
    ]
    for layout in [SummaryLayout(style: style), compact] {
      for shown in (min(1, most)...most).reversed() {
        for form in forms {
          let parts = sections(layout, shown: shown, examples: form.examples)
          let gap: [String] = form.isSpaced ? [""] : []
          let lines: [String] = Array(parts.joined(separator: gap))
          if rows(of: lines) <= rowLimit { return lines.joined(separator: "\n") }
        }
      }
    }
    let least: [String] = sections(compact, shown: 0, examples: 0).flatMap { $0 }
    return least.joined(separator: "\n")
  }

  /// Only the answer and the verdict.
  package var brief: String {
    let layout = SummaryLayout(style: style)
    let answer = layout.paragraph(summary.headline, tone: .strong, rest: "")
    let verdict = layout.paragraph(result.verdictLine, tone: result.verdict.tone)
    return (answer + verdict + rulesWarning(layout)).joined(separator: "\n")
  }

  private func rulesWarning(_ layout: SummaryLayout) -> [String] {
    result.rulesWarning.map { layout.paragraph($0, tone: .doubtful) } ?? []
  }

  /// Only paths and commands are longer than the width, and they have no colour codes.
  private func rows(of lines: [String]) -> Int {
    let width = max(80, style.width)
    return lines.reduce(0) { sum, line in
      let isSingle = line.isEmpty || line.unicodeScalars.contains("\u{1B}")
      return sum + (isSingle ? 1 : (line.count + width - 1) / width)
    }
  }

  private func sections(_ layout: SummaryLayout, shown: Int, examples: Int) -> [[String]] {
    var opening: [String] = layout.isCompact ? [] : layout.paragraph(run.titleLine, tone: .faint)
    opening += layout.paragraph(oneOf: summary.headlineWordings, limit: 6, tone: .strong, rest: "")
    var closing = layout.paragraph(result.verdictLine, tone: result.verdict.tone)
    closing += rulesWarning(layout) + footer.lines(of: result, layout)
    let overload = MachineOverload.warning(about: [run]).map {
      layout.paragraph($0, tone: .doubtful)
    }
    let tally = findings.namesBehaviours ? nil : BehaviourSection(run).summary
    let behaviours = tally.map { [$0 + " --verbose lists them."] } ?? []
    let rules = (RuleCoverage(of: [run]).sentences + behaviours).flatMap {
      layout.paragraph($0, tone: .plain)
    }
    let all: [[String]] = [
      opening, layout.lines(of: summary.table) + (overload ?? []) + rules,
      findings.lines(layout, shown: shown, examples: examples),
      ApplicationSection(run)?.lines(layout) ?? [], closing,
    ]
    return all.filter { !$0.isEmpty }
  }
}
