package import Hosts
import Harness

/// `scripts/recount`, which counts the acks and deliveries of a run without any of Stoat's code.
package enum Recount {
  package struct Disagreement: Error, CustomStringConvertible {
    package let description: String
  }

  package static func run(_ arguments: [String]) async throws -> CommandResult {
    let script = ProjectFiles.root + "/scripts/recount"
    let environment = ["PATH": "/usr/local/bin:/usr/bin:/bin", "STOAT": StoatProgram.path("stoat")]
    return try await LocalHost().run(
      Command("/usr/bin/env", ["python3", script] + arguments, environment: environment),
      timeout: .seconds(180))
  }

  /// Throws unless each finished RabbitMQ run that `body` adds to a runs directory agrees with its
  /// recount.
  package static func comparingRuns<Value>(
    in directory: String, _ body: () async throws -> Value
  ) async throws -> Value {
    let earlier = rabbitMQRuns(in: directory, depth: 2)
    let value = try await body()
    let added = rabbitMQRuns(in: directory, depth: 2).filter { !earlier.contains($0) }
    if added.isEmpty { return value }
    let result = try await run(added)
    if !result.succeeded { throw Disagreement(description: result.output + result.errors) }
    return value
  }

  private static func rabbitMQRuns(in directory: String, depth: Int) -> [String] {
    let host = LocalHost()
    let names = host.directoryEntries(directory)
    if names.contains("results.json") {
      let environment = host.readText(directory + "/environment.json") ?? ""
      return environment.contains(#/"name": "[^"]*rabbitmq/#) ? [directory] : []
    }
    if depth == 0 { return [] }
    return names.filter { $0 != "latest" }.flatMap {
      rabbitMQRuns(in: "\(directory)/\($0)", depth: depth - 1)
    }
  }
}
