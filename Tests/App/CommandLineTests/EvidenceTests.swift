import Hosts
import TestNeeds
import TestSupport
import Testing

/// A verdict does not outlive the evidence that it rests on.
@Suite(.needs(.processes)) struct EvidenceTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test(arguments: [["out.jsonl"], ["out.edn", "--queue", "quorum"]])
  func theExportOfATracedRunIsUnknown(target: [String]) async throws {
    let output = try await expect(0, ["export", fixtures + "14fbb79a/traced.tar.gz"] + target)
    #expect(output.contains("omits the traces"))
    try await expect(2, ["check", target[0]])
    try await expect(0, ["export", target[0], "again.jsonl"])
    try await expect(2, ["check", "again.jsonl"])
  }

  @Test(
    arguments: ["state-machine-safety", "disk-reclaimed", "empty-while-ready"],
    ["simulated", "embedded"])
  func aRequirementWithoutEvidenceIsRefused(guarantee: String, system: String) async throws {
    let output = try await expect(64, ["compare", "--system", system, "--require", guarantee])
    #expect(output.contains("requires \(guarantee)"))
  }

  @Test(
    arguments: ["check", "verify"],
    [
      ("42de577c/signed", true), ("application-2", true), ("application-3", false),
      ("rehearsal-2", false),
    ])
  func onlyTheRunsOfEarlyReleasesWarn(command: String, run: (String, Bool)) async throws {
    let result = try await StoatProgram.run(
      [command, fixtures + run.0 + ".tar.gz"], in: scratch.path)
    #expect((result.output + result.errors).contains("Stoat 0.3.0") == run.1)
  }

  @Test func theFormatsOfRules6Open() async throws {
    for name in ["rules-6", "rules-7", "signs-1", "usage-1", "storm-1"] {
      try await expect(0, ["verify", fixtures + name + ".tar.gz"])
    }
    #expect(try await expect(0, ["check", fixtures + "rules-6.tar.gz"]).contains("only in part"))
    try await expect(2, ["check", fixtures + "export-mark-3.edn"])
  }

  @discardableResult
  private func expect(_ code: Int32, _ arguments: [String]) async throws -> String {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.ending == .exited(code), "\(arguments)\n\(result.output)\(result.errors)")
    return result.output + result.errors
  }
}
