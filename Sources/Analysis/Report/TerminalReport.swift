import Environment
import Harness
package import Judging
import Operations

/// The full report on a run, which `--verbose` prints instead of `TerminalSummary`.
package struct TerminalReport {
  let result: CompareResult
  let style: TerminalStyle
  let files: [ReportFile]
  var run: RunResult { result.run }

  /// A report on `result`; `files` are named at its end.
  package init(_ result: CompareResult, style: TerminalStyle, files: [ReportFile] = []) {
    self.result = result
    self.style = style
    self.files = files
  }

  /// The report, with a newline at its end.
  package var text: String {
    let sections = [
      title, wrapped(PlainSummary(result).text), FigureTable(run).table.lines(style), legend,
      controlLines, heldLines, violationLines, crashLines, openLines, exemptionLines, warningLines,
      configurationLines, fileLines, expectedLines, verdictLines,
    ]
    return sections.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") }
      .joined(separator: "\n\n") + "\n"
  }

  private var title: [String] { wrapped(run.titleLine).map(heading) }

  private var legend: [String] {
    FigureTable(run).legend.flatMap { wrapped($0, first: "  ", rest: "    ") }
      .map { style.paint($0, .faint) }
  }

  private var configurationLines: [String] {
    ConfigurationSection(run).lists.flatMap { list in
      [heading(list.title)] + list.items.flatMap { wrapped($0, first: "  ", rest: "    ") }
    }
  }

  private var controlLines: [String] {
    guard let control = result.control else { return [] }
    let verdict = style.paint(control.verdict.rawValue, control.verdict.tone)
    let facts = control.queueTypes.map { type -> String in
      let lost = type.losses.map { Readable.count($0.total) } ?? Readable.absent
      let confirmed = Readable.figure(control.figure(.confirmed, of: type.kind))
      return "\(type.kind.displayName) lost \(lost) of \(confirmed)"
    }
    let doubts = control.problems.flatMap { wrapped($0, first: "  - ") }
    return [heading("Control run without faults:") + " " + verdict]
      + wrapped(facts.joined(separator: ", ") + ".", first: "  ") + doubts
  }

  /// What required guarantees were held over: `held` alone does not say how much it proves.
  private var heldLines: [String] {
    let lines = run.guarantees.compactMap { guarantee -> String? in
      let parts = run.queues.compactMap { queue -> String? in
        guard queue.required.contains(guarantee), let finding = queue.finding(guarantee),
          finding.judgement == .held, !finding.exerciseWords.isEmpty
        else { return nil }
        return "\(run.label(of: queue)) \(finding.exerciseWords)"
      }
      return parts.isEmpty ? nil : "\(guarantee.rawValue): \(parts.joined(separator: "; "))"
    }
    if lines.isEmpty { return [] }
    return [heading("Held")] + lines.flatMap { wrapped($0, first: "  ", rest: "    ") }
  }

  private var violationLines: [String] {
    let violations = run.violations
    if violations.isEmpty { return [] }
    return [heading("Violated")] + violations.flatMap { lines(about: $0) }
  }

  private func lines(about violation: Violation) -> [String] {
    let tone: Tone = violation.isRequired ? .bad : .doubtful
    let name = "\(violation.subject(in: run)), \(violation.finding.guarantee.rawValue)"
    let note = violation.isRequired ? "" : " (not required)"
    var lines = wrapped(name + note, first: "  ", rest: "  ").map { style.paint($0, tone) }
    lines += wrapped(violation.sentence, first: "    ")
    if let group = violation.groupSentence(in: run) { lines += wrapped(group, first: "    ") }
    if let witness = violation.finding.witnesses.first {
      lines += wrapped("First: " + witness.text, first: "    ", rest: "      ")
    }
    return lines + ["    Reproduce: " + Readable.printable(run.reproduce)]
  }

  private var crashLines: [String] {
    let lines = run.crashGroups.flatMap { wrapped($0.line, first: "  ", rest: "    ") }
    return lines.isEmpty ? [] : [heading("Broker crashes")] + lines
  }

  private var openLines: [String] {
    let open = run.openFindings
    if open.isEmpty { return [] }
    return [heading("Unknown or not tested")]
      + open.flatMap { wrapped($0.text, first: "  ", rest: "    ") }
  }

  private var exemptionLines: [String] {
    let lines = run.exemptions.flatMap { wrapped($0, first: "  ", rest: "    ") }
    return lines.isEmpty ? [] : [heading("Exemptions")] + lines
  }

  private var warningLines: [String] {
    let texts = run.doubts + run.remarks
    if texts.isEmpty { return [] }
    return [heading("Warnings")]
      + texts.flatMap { wrapped($0, first: "  ", rest: "    ") }
  }

  private var fileLines: [String] {
    if files.isEmpty { return [] }
    let width = files.map(\.path.count).max() ?? 0
    return [heading("Files")]
      + files.map { file in
        let gap = String(repeating: " ", count: width - file.path.count + 2)
        return "  " + Readable.printable(file.path) + gap + Readable.printable(file.about)
      }
  }

  private var expectedLines: [String] {
    guard let outcomes = result.outcomes else { return [] }
    return [heading("Expectation")]
      + outcomes.flatMap { wrapped($0.line, first: "  ", rest: "    ") }
  }

  private var verdictLines: [String] {
    let title = "Verdict:"
    let word = result.verdict.rawValue
    let lines = wrapped(result.verdictLine, rest: "  ")
    let rest = lines[0].dropFirst(title.count + 1 + word.count)
    return ["\(heading(title)) \(style.paint(word, result.verdict.tone))\(rest)"]
      + lines.dropFirst()
  }

  private func heading(_ text: String) -> String { style.paint(text, .strong) }

  private func wrapped(_ text: String, first: String = "", rest: String? = nil) -> [String] {
    TextWrapping.lines(text, width: style.width, first: first, rest: rest)
  }
}
