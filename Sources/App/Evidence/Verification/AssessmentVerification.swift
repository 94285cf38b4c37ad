import Environment
import Judging
import Program
import RunFiles
import Store

/// Whether the files of an assessment are intact, its pages follow from its runs' results, and
/// those from their histories.
package struct AssessmentVerification: Sendable {
  package private(set) var points: [RunVerification.Point] = []

  package init(of files: AssessmentFiles, isBundle: Bool) {
    let collection = files.collection
    let (manifest, intact) = collection.verifyManifest(
      .assessment, of: "assessment", isBundle: isBundle)
    points = intact
    let runs = collection.names.filter { Paths.isFile(collection.run($0).results) }
    points += collection.verifyRuns(runs, isBundle: isBundle)
    guard manifest?.writer != nil || Paths.isFile(files.path(AssessmentFiles.recordName)) else {
      points.add(
        .results, .note,
        "the pages are checked only by their digests; an earlier release wrote them")
      return
    }
    do {
      try verifyReports(of: files, runs: runs, isOwn: manifest?.writer == RunManifest.thisProgram)
    } catch {
      points.add(.results, .failed, "\(AssessmentFiles.recordName): \(error)")
    }
  }

  /// Only the program that rendered a report is certain to render the same bytes again.
  private mutating func verifyReports(of files: AssessmentFiles, runs: [String], isOwn: Bool) throws
  {
    let assessment = try files.read()
    let listed = assessment.results.map(\.run.identity.directory.lastPathName)
    let misplaced = assessment.scenarios.flatMap { scenario in
      scenario.results.filter { $0.run.schedule.name != scenario.name }
    }
    guard listed.sorted() == runs, misplaced.isEmpty else {
      return points.add(
        .results, .failed,
        "\(AssessmentFiles.recordName) does not list each finished run once, under its scenario")
    }
    points.add(
      .results, .passed, "\(AssessmentFiles.recordName): the verdict follows from the runs")
    for (name, text) in files.reports(of: assessment) {
      if (try? SmallFile.readIfFits(files.path(name), limit: text.utf8.count)) == Array(text.utf8) {
        points.add(.results, .passed, "\(name): identical to a report rendered from these results")
      } else if isOwn {
        points.add(
          .results, .failed, "\(name): differs from what this program renders for these results")
      } else {
        points.add(
          .results, .note,
          "\(name): checked only by its digest; another version of Stoat rendered it")
      }
    }
    if assessment.migration.survey != nil {
      points.add(
        .results, .note, "the queue groups and the trial import are checked only by their digests")
    }
  }
}
