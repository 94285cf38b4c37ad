import Hosts
import Testing
import TestNeeds
import TestSupport

/// Histories written after public bug reports, with what has to come of them.
@Suite(.needs(.processes)) struct PublicCasesTests {
  private static let folder = WrittenCase.path(of: "PublicCases")

  @Test func allHistoriesAreJudged() throws { try WrittenCase.expectWhole("PublicCases") }

  @Test(arguments: WrittenCase.all(in: "PublicCases"))
  func theAnswerIsTheExpectedOne(_ known: WrittenCase) async throws {
    try await known.expectAnswer()
  }

  /// What a copy does not show is held against nobody, and said.
  @Test(arguments: [
    ("ack-lost.jsonl", "linearizable-bag", ["x.edn"]),
    ("dead-letters-lost.jsonl", "ledger", ["x.src.edn", "x.dlq.edn"]),
  ]) func copiesAreNotAccused(
    _ name: String, checker: String, copies: [String]
  ) async throws {
    let scratch = try ScratchDirectory()
    let export = try await StoatProgram.run(
      ["export", "--format", "edn", "\(Self.folder)/\(name)", "\(scratch.path)/x.edn"])
    #expect(export.ending == .exited(0), "\(export.errors)")
    for copy in copies {
      for options in [["--checker", checker], []] {
        let result = try await StoatProgram.run(["check"] + options + ["\(scratch.path)/\(copy)"])
        #expect(result.ending != .exited(1), "\(result.output)\(result.errors)")
        #expect(!result.output.contains("lost 5 of 5"), "\(result.output)")
        guard !options.isEmpty else { continue }
        #expect(result.ending == .exited(2), "\(result.output)\(result.errors)")
        #expect(result.output.contains("does not show"), "\(result.output)\(result.errors)")
      }
    }
  }

  /// One that cannot be read hides neither what is wrong with another nor that it says nothing.
  @Test func aRefusedFileDoesNotHideTheOthers() async throws {
    let scratch = try ScratchDirectory()
    let open = try scratch.write(
      "open.edn", "{:process 0 :type :invoke :f :read :value nil}")
    let general = ["check", "--checker", "general", "--model", "cas-register"]
    let bad = "\(Self.folder)/failed-cas.log"
    let both = try await StoatProgram.run(general + [open, bad])
    #expect(both.ending == .exited(1), "\(both.errors)")
    #expect(both.output.contains("no operation completed"), "\(both.output)")
    let refused = try await StoatProgram.run(
      general + ["\(Self.folder)/goes-on-after-info.edn", open, bad])
    #expect(refused.ending == .exited(65), "\(refused.errors)")
    #expect(refused.output.contains("cas-register: invalid"), "\(refused.output)")
    #expect(
      refused.errors.contains("of 3 files: 1 invalid, 1 unknown, 1 could not be checked"),
      "\(refused.errors)")
  }

  /// A packed file and one with a byte order mark are read like any other.
  @Test func packedFilesAndByteOrderMarksAreRead() async throws {
    let scratch = try ScratchDirectory()
    let name = "\(scratch.path)/packed"
    let made = try await LocalHost().run(
      Command(
        "/bin/sh",
        [
          "-c",
          "gzip -c '\(Self.folder)/failed-cas.log' > \(name).gz; "
            + "gzip -c '\(Self.folder)/ack-lost.jsonl' > \(name).jsonl.gz; "
            + "printf '\\357\\273\\277' > \(name).edn; "
            + "cat '\(Self.folder)/drain-exhausted.edn' >> \(name).edn; "
            + "head -c 60 \(name).gz > \(name).cut",
        ], environment: ["PATH": "/usr/bin:/bin"], workingDirectory: scratch.path),
      timeout: .seconds(30))
    #expect(made.ending == .exited(0), "\(made.errors)")
    let general = ["--checker", "general", "--model", "cas-register"]
    for (options, file, status) in [
      (general, "gz", 1), (["--checker", "ledger"], "jsonl.gz", 0), ([], "edn", 0),
      (general, "cut", 65),
    ] as [([String], String, Int32)] {
      let result = try await StoatProgram.run(["check"] + options + ["\(name).\(file)"])
      #expect(result.ending == .exited(status), "\(file): \(result.output)\(result.errors)")
    }
  }
}
