import Hosts
import TestNeeds
import TestSupport
import Testing

/// Exit code 1 says that a guarantee is violated, or that an expectation is not met. No error of
/// any command ends with it.
@Suite(.needs(.processes)) struct ExitCodeTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// A directory that cannot be: one of its parents is a file.
  private func nowhere() throws -> String { try scratch.write("file", "no directory") + "/runs" }

  private func expect(
    _ status: Int32, _ arguments: [String], says message: String
  ) async throws {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.ending == .exited(status), "\(arguments): \(result.output)\(result.errors)")
    #expect(result.errors.contains(message), "\(arguments): \(result.errors)")
  }

  @Test func aDirectoryThatCannotBeUsedIsBadUsage() async throws {
    let nowhere = try nowhere()
    let plan = try await StoatProgram.run(["plan", "--nodes", "1", "--schedule", "none"]).output
    let file = try scratch.write("plan.json", plan)
    for arguments in [
      ["bench", "client", "--runs-directory", nowhere], ["compare", "--runs-directory", nowhere],
      ["test", file, "--runs-directory", nowhere],
      ["bench", "history", "--events", "1000", "--directory", nowhere],
      ["bench", "check", "--operations", "100", "--directory", nowhere],
      ["heal", nowhere], ["report", nowhere], ["check", nowhere], ["test", nowhere],
      ["export", nowhere, "copy"], ["scenarios", nowhere], ["plan", "--schedule", nowhere],
    ] { try await expect(64, arguments, says: nowhere) }
  }

  @Test func whatIsMissingIsUnavailable() async throws {
    for arguments in [
      ["bench", "client", "--rabbitmq-home", scratch.path],
      ["compare", "--rabbitmq-home", scratch.path],
    ] { try await expect(69, arguments, says: scratch.path) }
    let doctor = try await StoatProgram.run(["doctor", "--rabbitmq-home", scratch.path])
    #expect(doctor.ending == .exited(69) && doctor.output.contains(scratch.path))
  }

  /// Who may write no file beyond a thousand bytes has, to himself, a full disk.
  @Test func whatCannotBeWrittenIsAnError() async throws {
    let history = try scratch.write(
      "long.edn",
      (0..<100).flatMap { number in
        ["invoke", "ok"].map { "{:process 0 :type :\($0) :f :enqueue :value \(number)}\n" }
      }.joined())
    for arguments in [
      ["export", history, scratch.file("copy.jsonl")],
      ["export", history, scratch.file("copy.edn"), "--format", "edn"],
      ["bench", "history", "--events", "100000", "--rounds", "1", "--directory", scratch.path],
      ["bench", "check", "--operations", "1000", "--rounds", "1", "--directory", scratch.path],
    ] {
      let result = try await LocalHost().run(
        Command(
          "/usr/bin/prlimit", ["--fsize=1000", StoatProgram.path("stoat")] + arguments,
          environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"], workingDirectory: scratch.path),
        timeout: .seconds(60))
      #expect(result.ending == .exited(70), "\(arguments): \(result.output)\(result.errors)")
      #expect(result.errors.contains("File too large"), "\(arguments): \(result.errors)")
    }
  }

  @Test func aRunLongerThanItsRelayIsBadUsage() async throws {
    for arguments in [["plan", "--load", "9000h"], ["compare", "--load", "9000h"]] {
      try await expect(64, arguments, says: "(331 days). Use --load")
    }
    let plan = try await StoatProgram.run(["plan", "--nodes", "1", "--schedule", "none"]).output
    let place = try #require(plan.firstRange(of: "\"load_ns\": "))
    let file = try scratch.write(
      "plan.json", plan[..<place.upperBound] + "999999" + plan[place.upperBound...])
    try await expect(64, ["test", file], says: "(331 days). Use --load")
    #expect(!LocalHost().isDirectory(scratch.file("runs")))
    let day = try await StoatProgram.run(["plan", "--load", "24h"])
    #expect(day.ending == .exited(0), "\(day.errors)")
  }
}
