import Evidence
import Harness
import Program
import TestSupport
import Testing

@testable import Rehearsal

/// A stored rehearsal of format version 1, whose script deleted a queue that was still in use.
@Suite struct RehearsalFilesTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    try Paths.makeDirectory(scratch.file("run-1"))
  }

  private func files(editing name: String = "", _ edit: (String) -> String = { $0 }) throws
    -> RehearsalFiles
  {
    for file in ["rehearsal.json", "run-1/history.jsonl"] {
      let text = try ProjectFiles.text("Tests/Fixtures/rehearsal-1/" + file)
      try scratch.write(file, file == name ? edit(text) : text)
    }
    return try #require(RehearsalFiles(at: scratch.path))
  }

  private func statuses(of files: RehearsalFiles) -> [RunVerification.Status] {
    files.verify(isBundle: false).filter { $0.question == .results }.map(\.status)
  }

  @Test func itsResultsFollowFromItsHistory() throws {
    let result = try files().read()
    #expect(result.verdict == .invalid && result.runs.map(\.account.total.lost) == [10])
    #expect(try statuses(of: files()) == [.passed, .note])
  }

  @Test func anEditedVerdictIsFound() throws {
    let edited = try files(editing: "rehearsal.json") { $0.replacing("invalid", with: "valid") }
    #expect(statuses(of: edited).first == .failed)
  }

  @Test func aHistoryWithoutItsConfirmsIsFound() throws {
    let edited = try files(editing: "run-1/history.jsonl") {
      $0.split(separator: "\n").filter { !$0.contains("confirmed") }.joined(separator: "\n")
    }
    #expect(statuses(of: edited).first == .failed)
  }
}
