import Hosts
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.rabbitMQ)) struct InstalledFunctionsTests {
  /// The installed version has all functions that count; an Erlang without RabbitMQ has none.
  @Test func missingFunctionsAreNamed() async throws {
    let installation = try await RabbitMQInstallation.find(home: nil, on: LocalHost())
    let version = installation.version
    let code =
      RabbitMQInstallation.packagedHome
      + "/lib/rabbitmq_server-\(version)/plugins/rabbit-\(version)/ebin"
    let names = ["query_messages_ready", "query_messages_checked_out"]
    for (path, missing) in [(code, []), ("/nonexistent", names)] as [(String, [String])] {
      let result = try await LocalHost().run(
        Command(
          "\(installation.erlangRoot)/bin/erl",
          [
            "-noshell", "-pa", path, "-eval",
            "io:put_chars(begin \(QueueQuery.missingFunctions) end), halt().",
          ], environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"]), timeout: .seconds(60))
      #expect(result.output == missing.map { "rabbit_fifo:\($0)/1\n" }.joined())
    }
  }
}
