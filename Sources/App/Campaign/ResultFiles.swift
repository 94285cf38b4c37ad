import CanonicalJSON
import Environment
import Glibc
package import Judging
package import Report
package import Store

/// What a run's directory contains of its result besides plan, history and records: results.json
/// and the reports.
package struct ResultFiles {
  private let result: CompareResult

  /// The files of a result, in the directory of its run.
  package init(_ result: CompareResult) {
    self.result = result
  }

  /// Writes results.json, the reports and the manifest; returns the files for the reports' end, and
  /// what went wrong.
  package func write() -> (files: [ReportFile], trouble: String?) {
    let directory = RunDirectory(existing: result.run.identity.directory)
    let files = Self.files(of: directory)
    let texts =
      [(path: directory.results, text: ResultsFile.text(result))]
      + reports(in: directory)
    do {
      for (path, text) in texts { try directory.write(Array(text.utf8), to: path) }
      try RunManifest.update(directory, written: texts.map(\.path))
      return (files, nil)
    } catch {
      return (files.filter { access($0.path, F_OK) == 0 }, "\(error)")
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
      (directory.report, MarkdownReport(result, files: own).text),
      (directory.page, Self.page(of: result, in: directory, files: own)),
      (directory.junit, JUnitReport([result]).text),
    ]
  }

  private static func files(of directory: RunDirectory) -> [ReportFile] {
    [
      ReportFile(directory.page, about: "the report, for browsers"),
      ReportFile(directory.report, about: "the report as plain text"),
      ReportFile(directory.results, about: "the figures"),
      ReportFile(directory.junit, about: "the verdicts, for systems that show tests"),
      ReportFile(directory.history, about: "the history"),
    ]
  }

  /// The HTML report, for which the history in the directory is read; without a readable one the
  /// report says so and has no charts.
  package static func page(
    of result: CompareResult, in directory: RunDirectory, files: [ReportFile]
  ) -> String {
    do {
      let traces = try RunTracing(directory: directory).traces(of: result.run)
      return HTMLReport(result, traces: traces, files: files).text
    } catch {
      return HTMLReport(result, traces: nil, gap: "\(error)", files: files).text
    }
  }
}
