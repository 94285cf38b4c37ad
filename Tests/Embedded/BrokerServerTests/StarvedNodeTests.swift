import AMQP
import BrokerServer
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Nodes that get next to no processor time, as on a machine that builds something.
@Suite(.needs(.processes, gate: .extended)) struct StarvedNodeTests {
  private static let messages = 5_000
  /// scripts/soak/broker asks for 19.
  private static let niceness =
    getenv("STOAT_NICENESS").flatMap { Int(String(cString: $0)) } ?? 10

  @Test func `a burst takes its time, and nobody is taken for one that lost its disk`() async throws
  {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(3, in: directory)
    var nodes: [NodeProcess] = []
    for settings in settings { nodes.append(try await NodeProcess(settings, in: directory)) }
    for node in nodes { #expect(try await node.sees(settings.map(\.name)), "\(node.log)") }
    var configuration = SessionConfiguration()
    configuration.confirmTimeout = .seconds(300)
    // A node without time is silent for long.
    configuration.heartbeat = .zero
    let client = WireClient(settings[0].listen, configuration)
    let declaration = QueueDeclaration(
      queue: "q", durable: true, arguments: ["x-queue-type": "quorum"])
    _ = try await client.perform(.declare(declaration))

    for node in nodes { try await node.starve(Self.niceness) }
    let busy = try (0..<2).map { place in
      try LocalHost().spawn(
        Daemon(
          "/bin/sh", ["-c", "while :; do :; done"], environment: [:],
          workingDirectory: directory.path, output: directory.file("busy\(place)")))
    }
    defer { for process in busy { LocalHost().signal(process, SIGKILL) } }
    var outcomes: [CommandOutcome] = []
    for _ in 0..<Self.messages {
      _ = client.submit(.publish(Publication(routingKey: "q", mandatory: false, body: [1])))
    }
    let deadline = ContinuousClock.now + .seconds(300)
    while outcomes.count < Self.messages, ContinuousClock.now < deadline {
      client.turn()
      outcomes += client.takeOutcomes().values
      try await Task.sleep(for: .milliseconds(1))
    }
    #expect(outcomes.count { $0 == .ok(.confirmed) } == Self.messages)
    for node in nodes {
      #expect(!node.log.contains("rejoin") && !node.log.contains("without its data"))
    }
  }
}
