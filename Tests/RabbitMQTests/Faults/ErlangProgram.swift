import Environment
import Hosts
import TestSupport
import Testing

@testable import Systems

/// Runs an Erlang module of Tests/Programs with the Erlang of the installed RabbitMQ.
enum ErlangProgram {
  /// Calls `main` of a test program, which uses these modules of the folder Assets.
  static func run(_ name: String, _ arguments: [String], with modules: [String]) async throws
    -> String
  {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let sources =
      modules.map { "Sources/Cluster/Systems/RabbitMQ/Assets/\($0).erl" }
      + ["Tests/Programs/\(name).erl"]
    _ = try await run("erlc", ["-o", scratch.path] + sources.map { ProjectFiles.root + "/" + $0 })
    return try await run(
      "erl",
      ["-noshell", "-pa", scratch.path, "-run", name, "main"] + arguments + ["-s", "init", "stop"])
  }

  private static func run(_ program: String, _ arguments: [String]) async throws -> String {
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
