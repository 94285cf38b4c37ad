import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Runs the storm's rules on Tests/Programs/raft_model.erl.
@Suite(.needs(.rabbitMQ)) struct RaftRulesTests {
  @Test func aCorrectModelBreaksNoRuleAndEachPlantedBugItsOwn() async throws {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let sources = [
      "Sources/Cluster/Systems/RabbitMQ/Assets/Storm/stoat_raft_rules.erl",
      "Tests/Programs/raft_model.erl",
    ]
    _ = try await run("erlc", ["-o", scratch.path] + sources.map { ProjectFiles.root + "/" + $0 })
    let output = try await run(
      "erl",
      ["-noshell", "-pa", scratch.path, "-run", "raft_model", "main", "200", "-s", "init", "stop"])
    let lines = output.split(separator: "\n").map { $0.split(separator: " ") }
    #expect(lines.count == 20 && lines.first == ["none", "none"])
    for line in lines.dropFirst() { #expect(line.dropFirst(2).contains(line[1]), "\(line)") }
  }

  private func run(_ program: String, _ arguments: [String]) async throws -> String {
    let installation = try await RabbitMQInstallation.find(home: nil, on: LocalHost())
    let command = Command(
      "\(installation.erlangRoot)/bin/\(program)", arguments,
      environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"])
    let result = try await LocalHost().run(command, timeout: .seconds(300))
    #expect(result.succeeded, "\(result.errors)\(result.output)")
    return result.output
  }
}
