import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `scripts/recount` counts the figures of stored runs once more, without any code of ours: none
/// may differ from what the checkers find.
@Suite(.needs(.processes, gate: .extended)) struct RecountTests {
  private static let folder = URL(filePath: #filePath).resolvingSymlinksInPath()
    .deletingLastPathComponent()

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// A copy of a stored run.
  private func copy(_ name: String) throws -> String {
    let path = scratch.file(name)
    try FileManager.default.copyItem(
      atPath: Self.folder.appending(path: "Runs/\(name)").path, toPath: path)
    return path
  }

  @Test(arguments: [
    "clean-faulted", "dead-letters", "dropped", "lost-unproved", "nofaults", "undrained-unproved",
  ]) func agrees(_ name: String) async throws {
    let run = try copy(name)
    // The figures that the checkers find now, not those with which the run was stored.
    _ = try await StoatProgram.run(["check", "--update", run])
    let result = try await Recount.run([run])
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.hasSuffix("queues agree\n"), "\(result.output)")
  }

  /// As it was stored, and once more with late confirms and the messages of templates.
  @Test(arguments: [
    "8cb222e7/signed", "8cb222e7/churn", "8cb222e7/routed", "8cb222e7/letters", "streams-1",
  ])
  func agreesUnderEarlierAndCurrentRules(fixture: String) async throws {
    let archive = "\(ProjectFiles.root)/Tests/Fixtures/\(fixture).tar.gz"
    let unpack = Command("/bin/tar", ["xf", archive, "--strip-components=1", "-C", scratch.path])
    try #require(try await LocalHost().run(unpack, timeout: .seconds(60)).succeeded)
    let stored = try await Recount.run([scratch.path])
    #expect(stored.succeeded, "\(stored.output)\(stored.errors)")
    let namesLateLosses = stored.output.contains("667 late confirms; with them, 403 of 1432")
    #expect(namesLateLosses == (fixture == "8cb222e7/signed"))
    _ = try await StoatProgram.run(["check", "--update", scratch.path])
    let updated = try await Recount.run([scratch.path])
    #expect(updated.succeeded, "\(updated.output)\(updated.errors)")
    #expect(!updated.output.contains("late confirms"))
  }

  /// The classic queue's host is down, so its publishes come back, long after their deadline.
  @Test func theAckOfALateReturnIsNoConfirm() async throws {
    let scenario = try scratch.write(
      "s.yaml",
      "{name: s, summary: S., net-tick: 30s, traffic: {rate: 5}, tail: 3s, steps: [{at: 2s, fault: "
        + "kill-host, target: n1}, {at: 40s, fault: start, target: n1}]}")
    _ = try await StoatProgram.run(
      ["compare", "--system", "simulated", "--kinds", "classic", "--scenario", scenario],
      in: scratch.path)
    let result = try await Recount.run([scratch.file("runs/latest")])
    #expect(result.succeeded, "\(result.output)\(result.errors)")
  }

  @Test func findsWrongFigure() async throws {
    let run = try copy("dead-letters")
    let path = "\(run)/results.json"
    let results = try String(contentsOfFile: path, encoding: .utf8)
    let forged = results.replacingOccurrences(of: "\"count\": 159", with: "\"count\": 160")
    try forged.write(toFile: path, atomically: false, encoding: .utf8)
    let result = try await Recount.run([run])
    #expect(result.ending == .exited(1), "\(result.output)\(result.errors)")
    #expect(result.output.contains("attempts: 160, recounted 159\n"), "\(result.output)")
  }

  @Test func refusesWhatIsNoRun() async throws {
    #expect(try await Recount.run([]).ending == .exited(64))
    #expect(try await Recount.run([scratch.path]).ending == .exited(65))
  }
}
