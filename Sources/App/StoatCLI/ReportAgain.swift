import ArgumentParser
import Evidence
import Program
import Requests
import RunFiles
import CanonicalJSON
import Judging
import Report
import Store

/// `stoat report`: prints the reports of runs again, from their results.json; the charts and
/// stories of the HTML report come from their histories.
struct ReportAgain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "Print the report of a stored run, or a table of many runs.",
    discussion: """
      Reports are rendered from results.json. To check the history again, use stoat check.

      Example:
        stoat report runs/latest --verbose
        stoat report runs --format table
      """)

  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text
    case markdown
    case html
    case json
    case junit
    case table
    case matrix

    init?(argument: String) {
      self.init(rawValue: argument.lowercased())
    }
  }

  @Argument(help: "Run directories, bundles, or directories that hold them.", completion: .file())
  var paths: [String]

  @Option(
    help: """
      What to print: text, markdown, html (one page for all runs), json, junit (one document for \
      all runs), table (Markdown, one row per run) or matrix (Markdown, claims by version and \
      queue type).
      """)
  var format = Format.text

  @Option(
    help: """
      Check each run against this expectation and print only the outcome; exit code 1 if any run \
      does not meet it. With --format junit or json, the outcome is added to the report. \
      (default: none)
      """)
  var expect: String?

  @Flag(help: "With --format text, print the full report instead of the summary.")
  var verbose = false

  func run() throws {
    let expectation = try Expectation.ofOption(expect)
    let sources = try paths.map { try RunSource($0, acceptsCollection: true) }
    if sources.count == 1, expectation == nil,
      let text = try sources[0].namingErrors({
        try CollectionReport.text(of: sources[0], as: format)
      })
    {
      return Terminal.say(text)
    }
    let selection = try RunSelection(sources)
    let unfinished = selection.unfinished
    var runs = selection.runs
    if runs.isEmpty {
      if !unfinished.isEmpty, [Format.html, .junit, .table, .matrix].contains(format) {
        say([], unfinished)
      }
      throw selection.emptiness
    }
    selection.complain()
    let hasOwnWarning = expectation == nil && (format == .text || format == .markdown)
    for run in runs where !hasOwnWarning {
      guard let warning = run.result.rulesWarning else { continue }
      Terminal.complain(Readable.printable("warning: \(run.source.name): \(warning)"))
    }
    guard let expectation else { return say(runs, unfinished) }
    for place in runs.indices { runs[place].result.expectation = expectation }
    if format == .junit || format == .json {
      say(runs, unfinished)
    } else {
      Terminal.complain("this output is \(StoredResults.caution)")
      if let warning = MachineOverload.warning(about: runs.map(\.result.run)) {
        Terminal.complain("warning: " + warning)
      }
      for run in runs {
        for outcome in expectation.outcomes(for: run.result) {
          Terminal.say(Readable.printable("\(run.source.name): \(outcome.line)"))
        }
      }
      sayUnfinished(unfinished)
    }
    if !runs.allSatisfy({ expectation.isMet(by: $0.result) }) { throw ExitCode(1) }
  }

  private func say(_ runs: [RunSelection.Run], _ unfinished: [UnfinishedRun]) {
    var results = runs.map(\.result)
    let isPageOfOneRun = format == .html && runs.count == 1 && unfinished.isEmpty
    // These reports have a place in which they can say that they were made again.
    if format == .text || format == .markdown || isPageOfOneRun {
      let remark = RunWarning(.other, "this report was \(StoredResults.caution)")
      for place in results.indices { results[place].run.warnings.append(remark) }
    } else if !runs.isEmpty {
      Terminal.complain("this output is \(StoredResults.caution)")
    }
    switch format {
    case .text:
      let texts = results.map { text(of: $0) }
      Terminal.say(texts.joined(separator: "\n\n"))
      sayUnfinished(unfinished)
    case .markdown:
      for (result, run) in zip(results, runs) {
        let directory = RunDirectory(existing: run.source.directory)
        Terminal.say(ResultFiles.markdown(of: result, in: directory))
      }
      sayUnfinished(unfinished)
    case .html:
      if isPageOfOneRun { return sayPage(of: results[0], from: runs[0].source) }
      let page = CampaignReport(
        results, lost: Self.lostMessages(of: runs), unfinished: unfinished,
        links: RunLinks.onStandardOutput.paths(to: results))
      Terminal.say(page.html)
    case .json: for result in results { Terminal.say(ResultsFile.text(result)) }
    case .junit: Terminal.say(JUnitReport(results, unfinished: unfinished).text)
    case .table: Terminal.say(CampaignTable(results, unfinished: unfinished).text)
    case .matrix:
      let lost = Self.lostMessages(of: runs)
      Terminal.say(CampaignReport(results, lost: lost, unfinished: unfinished).markdown)
    }
  }

  private func text(of result: CompareResult) -> String {
    if verbose { return RunReport(result).text(Terminal.style) }
    let footer = SummaryFooter(about: result.run.identity.directory, exitCode: nil)
    return TerminalSummary(result, style: Terminal.style, footer: footer).text
  }

  private func sayUnfinished(_ unfinished: [UnfinishedRun]) {
    if !unfinished.isEmpty { Terminal.say(CampaignReport.section(about: unfinished)) }
  }

  private func sayPage(of result: CompareResult, from source: RunSource) {
    let page = ResultFiles.page(
      of: result, in: RunDirectory(existing: source.directory), files: [])
    // If the history cannot be read, the page quotes its path.
    Terminal.say(source.isBundle ? page.replacing(source.directory, with: "(bundle)") : page)
  }

  /// What repeats lost, by the names of the runs; histories are read where the files are.
  private static func lostMessages(of runs: [RunSelection.Run]) -> [String: LostMessages] {
    let located = runs.map { run -> CompareResult in
      var result = run.result
      result.run.identity.directory = run.source.directory
      return result
    }
    let found = LostMessages.ofRepeats(in: located)
    var lost: [String: LostMessages] = [:]
    for run in runs { lost[run.source.name] = found[run.source.directory] }
    return lost
  }
}
