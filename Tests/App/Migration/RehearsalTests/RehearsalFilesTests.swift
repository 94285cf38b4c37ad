import Applications
import RunFiles
import CanonicalJSON
import Evidence
import Harness
import Program
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Rehearsal

/// Stored rehearsals. That of format 1 has a script that deleted a queue which was still in use.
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
    #expect(try statuses(of: files()) == [.passed, .note, .note])
  }

  /// Format 2: a script of release 0.3.0 strips a policy, and deletes an exchange.
  @Test(
    .needs(.time, gate: .migration),
    arguments: [
      ("", "", ""), ("rehearsal.json", "invalid", "valid"),
      ("run-1/apps/record.json", #""found": "quorum""#, #""found": "classic""#),
    ])
  func theSecondFormatIsCheckedAgain(file: String, text: String, replacement: String) throws {
    let directory = try BundleAccess.open(
      ProjectFiles.root + "/Tests/Fixtures/rehearsal-2.tar.gz", accepting: [.run, .rehearsal])
    let files = try #require(RehearsalFiles(at: directory))
    let account = try files.read().runs[0].account
    #expect(account.verdict == .invalid && account.total.lost == 36)
    if !file.isEmpty {
      let edited = try Paths.text(of: files.path(file)).replacing(text, with: replacement)
      try files.collection.directory.write(Array(edited.utf8), to: files.path(file))
    }
    #expect(statuses(of: files).first == (file.isEmpty ? .passed : .failed))
  }

  /// The script stopped with the exit code of a finding, whatever its last line says.
  @Test(.needs(.time, gate: .migration)) func theExitCodeOfTheScriptIsStored() throws {
    let directory = try BundleAccess.open(
      ProjectFiles.root + "/Tests/Fixtures/rehearsal-3.tar.gz", accepting: [.run, .rehearsal])
    let files = try #require(RehearsalFiles(at: directory))
    #expect(statuses(of: files).first == .passed)
    let text = try Paths.text(of: files.path("run-1/apps/record.json"))
    let reworded = try JSONValue(parsing: text.replacing("--accept", with: ""))
    let record = try ApplicationRecord(JSONReader(reworded, path: "$"))
    #expect(record.version == 5)
    #expect(record.migration?.executions.first?.offersAcceptance == true)
  }

  @Test(.needs(.time, gate: .migration)) func anOverloadedMachineQualifiesThePauses() throws {
    let directory = try BundleAccess.open(
      ProjectFiles.root + "/Tests/Fixtures/rehearsal-2.tar.gz", accepting: [.run, .rehearsal])
    let files = try #require(RehearsalFiles(at: directory))
    #expect(try files.read().overloadWarning == nil)
    let environment =
      #"{"machine": {"processors": "2"}, "harness": {"load average, worst": "30.5"}}"#
    try files.collection.directory.write(
      Array(environment.utf8), to: files.path("run-1/environment.json"))
    #expect(try files.read().overloadWarning?.contains("30.5 on 2 processors") == true)
  }

  @Test func anEditedVerdictIsFound() throws {
    let edited = try files(editing: "rehearsal.json") { $0.replacing("invalid", with: "valid") }
    #expect(statuses(of: edited).first == .failed)
  }

  @Test(arguments: ["fault", "note"]) func theFirstFormatComparesTheText(ofKind kind: String) throws
  {
    for (stored, status) in [("Killed n1.", RunVerification.Status.passed), ("Cut n1.", .failed)] {
      let files = try files(editing: "run-1/history.jsonl") {
        $0 + #"{"ms":0,"event":"\#(kind)","text":"Killed n1."}"#
      }
      try scratch.write(
        "rehearsal.json", files.read().json.text().replacing("Killed n1.", with: stored))
      #expect(statuses(of: files).first == status)
    }
  }

  @Test func aHistoryWithoutItsConfirmsIsFound() throws {
    let edited = try files(editing: "run-1/history.jsonl") {
      $0.split(separator: "\n").filter { !$0.contains("confirmed") }.joined(separator: "\n")
    }
    #expect(statuses(of: edited).first == .failed)
  }
}
