import Program
import TestNeeds
import TestSupport
import Testing

@testable import StoatCLI

/// Where `stoat shrink` writes its reproduction.
@Suite(.needs(.processes)) struct ShrinkFilesTests {
  @Test(arguments: [(false, "bug.report-2"), (true, "bug.report")])
  func anEarlierReportIsReplacedOnlyByForce(overwrites: Bool, folder: String) throws {
    let scratch = try ScratchDirectory()
    try Paths.makeDirectory(scratch.file("bug.report"))
    try scratch.write("bug.report/report.md", "mine")
    let files = try ShrinkFiles(
      scenario: scratch.file("bug.yaml"), overwrites: overwrites, hasFolder: true)
    #expect(files.folder == scratch.file(folder))
  }
}
