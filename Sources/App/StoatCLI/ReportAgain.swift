import ArgumentParser
import Campaign
import CanonicalJSON
import Judging
import Report
import Store

/// `stoat report`: prints the reports of runs again, from their results.json; the charts and
/// stories of the HTML report come from their histories.
struct ReportAgain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "Print the reports of runs again, or a table of many runs.")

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
      What to print: text, markdown, html (of several runs a page about all of them), json, \
      junit (one document for all runs), table (one Markdown table, a line a run) or matrix \
      (what all runs say together, as Markdown: guarantees by schedule and queue, comparisons).
      """)
  var format = Format.text

  @Option(
    help: """
      Print only how each run met this expectation, or with --format junit and json the reports \
      with it; exit code 1 if one did not.
      """)
  var expect: String?

  func run() throws {
    let expectation = try OutputArguments.expectation(expect)
    let selection = try RunSelection(paths)
    let unfinished = selection.unfinished
    var runs = selection.runs
    if runs.isEmpty {
      if !unfinished.isEmpty, [Format.html, .junit, .table, .matrix].contains(format) {
        say([], unfinished)
      }
      throw selection.emptiness
    }
    selection.complain()
    guard let expectation else { return say(runs, unfinished) }
    for place in runs.indices { runs[place].result.expectation = expectation }
    if format == .junit || format == .json {
      say(runs, unfinished)
    } else {
      Terminal.complain("what follows is \(StoredResults.caution)")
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
    let style = TerminalStyle(colour: Terminal.hasColour, width: Terminal.width)
    var results = runs.map(\.result)
    let isPageOfOneRun = format == .html && runs.count == 1 && unfinished.isEmpty
    // These reports have a place in which they can say that they were made again.
    if format == .text || format == .markdown || isPageOfOneRun {
      let remark = RunWarning(.other, "this report was \(StoredResults.caution)")
      for place in results.indices { results[place].run.warnings.append(remark) }
    } else if !runs.isEmpty {
      Terminal.complain("what follows is \(StoredResults.caution)")
    }
    switch format {
    case .text:
      for result in results { Terminal.say(TerminalReport(result, style: style).text) }
      sayUnfinished(unfinished)
    case .markdown:
      for result in results { Terminal.say(MarkdownReport(result).text) }
      sayUnfinished(unfinished)
    case .html:
      if isPageOfOneRun { return sayPage(of: results[0], from: runs[0].source) }
      let page = CampaignPage(
        results, lost: Self.lostMessages(of: runs), unfinished: unfinished,
        links: RunLinks.onStandardOutput.paths(to: results))
      Terminal.say(page.text)
    case .json: for result in results { Terminal.say(ResultsFile.text(result)) }
    case .junit: Terminal.say(JUnitReport(results, unfinished: unfinished).text)
    case .table: Terminal.say(CampaignTable(results, unfinished: unfinished).text)
    case .matrix:
      let lost = Self.lostMessages(of: runs)
      Terminal.say(CampaignMarkdown(results, lost: lost, unfinished: unfinished).text)
    }
  }

  private func sayUnfinished(_ unfinished: [UnfinishedRun]) {
    if !unfinished.isEmpty { Terminal.say(CampaignMarkdown.section(about: unfinished)) }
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

  static func read(_ directory: String) throws -> CompareResult {
    let path = RunDirectory(existing: directory).results
    guard Paths.isFile(path) else {
      throw CommandFailure(
        ExitStatus.usage,
        "\(directory) has no results.json: it is no run, or one that ended before it had results")
    }
    let text = try Paths.text(of: path)
    do throws(JSONError) {
      var result = try ResultsFile.read(text)
      // The files may have come from another machine.
      result.run.identity.directory = directory
      let slash = directory.utf8.last == UInt8(ascii: "/") ? "" : "/"
      result.control?.identity.directory = directory + slash + "control"
      return result
    } catch {
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(error.description)")
    }
  }
}
