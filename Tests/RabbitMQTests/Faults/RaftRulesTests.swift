import Environment
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Runs the storm's rules on Tests/Programs/raft_model.erl, and its disk on storm_disk_cases.erl.
@Suite(.needs(.rabbitMQ)) struct RaftRulesTests {
  @Test func aCorrectModelBreaksNoRuleAndEachPlantedBugItsOwn() async throws {
    let output = try await run("raft_model", ["200"], with: ["raft_rules"])
    let lines = output.split(separator: "\n").map { $0.split(separator: " ") }
    #expect(lines.count == 20 && lines.first == ["none", "none"])
    for line in lines.dropFirst() { #expect(line.dropFirst(2).contains(line[1]), "\(line)") }
  }

  @Test func theDiskLosesAndReportsOnlyWhatIsCertainlyUnwritten() async throws {
    let output = try await run(
      "storm_disk_cases", [],
      with: ["raft_rules", "storm", "storm_disk", "storm_line", "storm_replica"])
    #expect(output.hasSuffix("6 cases passed\n"), "\(output)")
  }

  /// Calls `main` of a test program, which uses these modules of the storm.
  private func run(_ name: String, _ arguments: [String], with modules: [String]) async throws
    -> String
  {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let sources =
      modules.map { "Sources/Cluster/Systems/RabbitMQ/Assets/Storm/stoat_\($0).erl" }
      + ["Tests/Programs/\(name).erl"]
    _ = try await run("erlc", ["-o", scratch.path] + sources.map { ProjectFiles.root + "/" + $0 })
    return try await run(
      "erl",
      ["-noshell", "-pa", scratch.path, "-run", name, "main"] + arguments + ["-s", "init", "stop"])
  }

  private func run(_ program: String, _ arguments: [String]) async throws -> String {
    let installation = try await RabbitMQInstallation.find(home: nil, on: LocalHost())
    let script = try #require(LocalHost().resolvedPath(installation.serverScript))
    let plugins = (script.cut(atLast: "/")?.before ?? "") + "/../plugins"
    let command = Command(
      "\(installation.erlangRoot)/bin/\(program)", arguments,
      environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp", "ERL_LIBS": plugins])
    let result = try await LocalHost().run(command, timeout: .seconds(300))
    #expect(result.succeeded, "\(result.errors)\(result.output)")
    return result.output
  }
}
