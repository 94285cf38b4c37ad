import Environment
import Evidence
import Nightly
import Program
import Rehearsal
import Store

/// The own report of a rehearsal, or of the bundle of a night or an assessment.
enum CollectionReport {
  /// Nil if `path` is none of these, or if the format is made from its runs.
  static func text(of source: RunSource, as format: ReportAgain.Format) throws -> String? {
    let path = source.directory
    let files: [ReportAgain.Format: String]
    if let rehearsal = try RehearsalConsole.check(path, asJSON: format == .json) {
      if format == .text || format == .json { return rehearsal.text }
      files = [.markdown: RehearsalFiles.runbookName, .html: RehearsalFiles.pageName]
      guard files[format] != nil else {
        throw CommandFailure.usage("a rehearsal has the formats text, markdown, html and json")
      }
    } else if source.isBundle, RunBundle.isNight(RunDirectory(existing: path)) {
      files = [
        .text: SummaryFiles.markdown, .markdown: SummaryFiles.markdown, .html: "index.html",
        .json: SummaryFiles.json, .junit: SummaryFiles.junit,
      ]
    } else if source.isBundle, AssessmentFiles(at: path) != nil {
      files = [
        .text: AssessmentFiles.markdownName, .markdown: AssessmentFiles.markdownName,
        .html: AssessmentFiles.pageName, .json: AssessmentFiles.recordName, .junit: "junit.xml",
      ]
    } else {
      return nil
    }
    guard let name = files[format], Paths.isFile("\(path)/\(name)") else { return nil }
    Terminal.complain("this is the stored \(name); stoat verify checks the evidence for it")
    if source.isBundle, format == .text {
      Terminal.complain("for the full reports that it links to, unpack the bundle with tar xf")
    }
    // A bundle may come from anyone, so it must not control the terminal.
    return try Paths.text(of: "\(path)/\(name)").removingControlCharacters
  }
}
