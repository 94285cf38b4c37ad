import Foundation
import Hosts
import TestSupport
import Testing

/// `scripts/recount` counts the figures of stored runs once more, without any code of ours: none
/// may differ from what the checkers find.
@Suite struct RecountTests {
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

  private func recount(_ arguments: [String]) async throws -> CommandResult {
    let script = ProjectFiles.root + "/scripts/recount"
    let environment = [
      "PATH": "/usr/local/bin:/usr/bin:/bin", "STOAT": StoatProgram.path("stoat"),
    ]
    return try await LocalHost().run(
      Command("/usr/bin/env", ["python3", script] + arguments, environment: environment),
      timeout: .seconds(60))
  }

  @Test(arguments: [
    "clean-faulted", "dead-letters", "dropped", "lost-unproved", "nofaults", "undrained-unproved",
  ]) func agrees(_ name: String) async throws {
    let run = try copy(name)
    // The figures that the checkers find now, not those with which the run was stored.
    _ = try await StoatProgram.run(["check", "--update", run])
    let result = try await recount([run])
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.hasSuffix("queues agree\n"), "\(result.output)")
  }

  @Test func findsWrongFigure() async throws {
    let run = try copy("dead-letters")
    let path = "\(run)/results.json"
    let results = try String(contentsOfFile: path, encoding: .utf8)
    let forged = results.replacingOccurrences(of: "\"count\": 159", with: "\"count\": 160")
    try forged.write(toFile: path, atomically: false, encoding: .utf8)
    let result = try await recount([run])
    #expect(result.ending == .exited(1), "\(result.output)\(result.errors)")
    #expect(result.output.contains("attempts: 160, recounted 159\n"), "\(result.output)")
  }

  @Test func refusesWhatIsNoRun() async throws {
    #expect(try await recount([]).ending == .exited(64))
    #expect(try await recount([scratch.path]).ending == .exited(65))
  }
}
