import Program
import TestSupport
import Testing

@testable import Diagnosis
@testable import Exploration

/// The stored corpus. Every later version has to read Tests/Fixtures/corpus-1.json.
@Suite struct CorpusFileTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  @Test func theReleasedCorpusOpensAndSurvivesSaving() throws {
    let released = try CorpusFile.read(ProjectFiles.root + "/Tests/Fixtures/corpus-1.json")
    #expect(released.runs == 71)
    #expect(!released.regressions.isEmpty)
    let file = try CorpusFile(directory: scratch.path, configuration: "a")
    try file.save(released)
    #expect(try file.load() == released)
  }

  @Test(arguments: [
    "", "[]", #"{"format": "stoat-night", "version": 1}"#,
    #"{"format": "stoat-corpus", "version": 2}"#,
    #"{"format": "stoat-corpus", "version": 1, "runs": -1}"#,
  ])
  func aDamagedCorpusIsRefused(text: String) throws {
    let path = try scratch.write("a.json", text)
    let failure = #expect(throws: CommandFailure.self) { try CorpusFile.read(path) }
    #expect(failure?.status == ExitStatus.corrupt)
  }

  @Test func oneSearchAtATimeUsesACorpus() throws {
    let held = try CorpusFile(directory: scratch.path, configuration: "a")
    defer { withExtendedLifetime(held) {} }
    let failure = #expect(throws: CommandFailure.self) {
      try CorpusFile(directory: scratch.path, configuration: "a")
    }
    #expect(failure?.status == 75)
    #expect(try CorpusFile(directory: scratch.path, configuration: "b").load() == Corpus())
  }
}
