import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `scripts/nightly` with a program in place of stoat that ends as the name of its schedule says.
@Suite(.needs(.processes)) struct NightlyTests {
  private static let stub = """
    #!/bin/sh
    echo "$*"
    case "$*" in compare*exits-*) exit $(echo "$*" | sed 's/.*exits-\\([0-9]*\\).*/\\1/') ;; esac
    """

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  private func run(_ arguments: [String]) async throws -> CommandResult {
    let program = scratch.file("stoat")
    try Self.stub.write(toFile: program, atomically: true, encoding: .utf8)
    let script = URL(filePath: ProjectFiles.root + "/scripts/nightly")
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
    return try await LocalHost().run(
      Command(
        "/usr/bin/env", ["bash", script.path] + arguments,
        environment: ["PATH": "/usr/bin:/bin", "STOAT": program]),
      timeout: .seconds(60))
  }

  @Test(arguments: [
    ([0, 0], 0), ([0, 2], 2), ([1, 2], 1), ([2, 1, 0], 1), ([1, 69, 2], 69), ([70, 69], 70),
  ]) func theWorstRunDecides(codes: [Int], worst: Int) async throws {
    let result = try await run([scratch.file("runs")] + codes.map { "exits-\($0)" })
    #expect(result.ending == .exited(Int32(worst)), "\(result.errors)")
    #expect(result.output.split(separator: "\n").count == 1 + codes.count, "\(result.output)")
  }

  @Test func anInterruptEndsTheNight() async throws {
    let result = try await run([scratch.file("runs"), "exits-130", "exits-1"])
    #expect(result.ending == .exited(130) && !result.output.contains("exits-1 "))
  }

  @Test func optionsAreHandedOn() async throws {
    let runs = scratch.file("runs")
    let result = try await run([runs, "exits-0", "--", "--expect", "quorum:valid"])
    #expect(result.ending == .exited(0))
    let lines = result.output.split(separator: "\n")
    #expect(lines.first == "heal --runs-directory \(runs)")
    #expect(lines.last?.hasSuffix("--runs-directory \(runs) --expect quorum:valid") == true)
  }

  @Test(arguments: [["--seeds", "10"], ["--seeds=1..3"], ["--seed", "4"], []])
  func theDateIsTheSeedOnlyByDefault(options: [String]) async throws {
    let result = try await run([scratch.file("runs"), "exits-0", "--"] + options)
    #expect(result.output.ranges(of: " --seed").count == 1, "\(result.output)")
  }

  @Test(arguments: [[], ["runs"], ["runs", "--", "--quiet"], ["--quiet", "losing"]])
  func withoutSchedulesNothingIsDone(arguments: [String]) async throws {
    let result = try await run(arguments)
    #expect(result.ending == .exited(64) && result.output.isEmpty)
  }
}
