import Planning
import Program
import RunFiles
import CanonicalJSON
import Environment
package import Judging
package import Report
import Scenarios
package import Store

/// What a run's directory contains of its result besides plan, history and records: results.json
/// and the reports.
package struct ResultFiles {
  private let result: CompareResult

  /// The files of a result, in the directory of its run.
  package init(_ result: CompareResult) {
    self.result = result
  }

  /// Writes results.json, the reports and the manifest; returns what went wrong.
  package static func write(_ result: CompareResult) -> String? {
    let directory = RunDirectory(existing: result.run.identity.directory)
    let texts =
      [(path: directory.results, text: ResultsFile.text(result))]
      + ResultFiles(result).reports(in: directory)
    do {
      for (path, text) in texts { try directory.write(Array(text.utf8), to: path) }
      try RunManifest.update(directory, written: texts.map(\.path))
      return nil
    } catch {
      return "\(error)"
    }
  }

  /// Those that exist, for the end of a report.
  package var written: [ReportFile] {
    Self.files(of: RunDirectory(existing: result.run.identity.directory)).filter {
      Paths.isFile($0.path)
    }
  }

  /// The texts of the reports, and where they belong.
  func reports(in directory: RunDirectory) -> [(path: String, text: String)] {
    // Verification renders them again, so they depend on nothing that results.json lacks.
    var result = self.result
    result.run.origin = nil
    result.control?.origin = nil
    // The directory may be moved, and its reports with it.
    let own = Self.files(of: directory).map { ReportFile($0.path.lastPathName, about: $0.about) }
    return [
      (directory.report, Self.markdown(of: result, in: directory, files: own)),
      (directory.page, Self.page(of: result, in: directory, files: own)),
      (directory.junit, JUnitReport([result]).text),
    ]
  }

  private static func files(of directory: RunDirectory) -> [ReportFile] {
    [
      ReportFile(directory.page, about: "the full report"),
      ReportFile(directory.report, about: "the summary and main results, in Markdown"),
      ReportFile(directory.results, about: "all results, as JSON"),
      ReportFile(directory.junit, about: "the verdicts, for CI"),
      ReportFile(directory.history, about: "the history"),
    ]
  }

  /// The HTML report, for which the history in the directory is read; without a readable one the
  /// report says so and has no charts.
  package static func page(
    of result: CompareResult, in directory: RunDirectory, files: [ReportFile]
  ) -> String {
    let summary = scenarioSummary(of: result.run, in: directory)
    let tracing = RunTracing(directory: directory)
    do {
      let traces = try tracing.traces(of: result.run)
      // Reducing a counterexample needs plan.json too; the rest of the page does not.
      let examples = (try? tracing.counterexamples(of: result.run)) ?? []
      return RunReport(
        result, traces: traces, files: files, scenarioSummary: summary, counterexamples: examples
      ).html
    } catch {
      return RunReport(
        result, traces: nil, gap: "\(error)", files: files, scenarioSummary: summary
      ).html
    }
  }

  /// The Markdown report of the run in a directory.
  package static func markdown(
    of result: CompareResult, in directory: RunDirectory, files: [ReportFile] = []
  ) -> String {
    let summary = scenarioSummary(of: result.run, in: directory)
    return RunReport(result, files: files, scenarioSummary: summary).markdown
  }

  /// Older runs store no summary; the built-in scenario of that name stands in.
  private static func scenarioSummary(of run: RunResult, in directory: RunDirectory) -> String? {
    let spec = try? RunSpec(in: directory)
    return spec?.summary ?? ScenarioLibrary.named(run.schedule.name)?.summary
  }
}
