import CanonicalJSON
import AMQP
import Broker
import BrokerServer
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes, gate: .extended)) struct NodeProcessTests {
  private static func queue(_ kind: FieldValue) -> QueueDeclaration {
    QueueDeclaration(
      queue: "q", durable: true, arguments: ["x-queue-type": kind])
  }

  private static func message(_ text: String) -> ChannelOperation {
    .publish(Publication(routingKey: "q", body: Array(text.utf8)))
  }

  @Test func `a confirmed message outlives kill -9 of a lone node`() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    var node = try await NodeProcess(settings, in: directory)
    let publisher = WireClient(settings.listen)
    _ = try await publisher.perform(.declare(Self.queue("classic")))
    #expect(try await publisher.perform(Self.message("kept")) == .ok(.confirmed))

    try await node.end(by: SIGKILL)
    node = try await NodeProcess(settings, in: directory)
    let consumer = WireClient(settings.listen)
    _ = try await consumer.perform(.consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    try await consumer.run { !$0.deliveries.isEmpty }
    #expect(consumer.deliveries.map(\.body) == [Array("kept".utf8)])

    try await node.end(by: SIGTERM)
    #expect(node.log.hasSuffix("[info] shut down gracefully\n"), "\(node.log)")
  }

  @Test func `three nodes confirm, lose their leader and go on`() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(3, in: directory)
    let all = settings.map(\.name)
    var nodes: [NodeProcess] = []
    for settings in settings { nodes.append(try await NodeProcess(settings, in: directory)) }
    for node in nodes { #expect(try await node.sees(all), "\(node.log)") }
    let publisher = WireClient(settings[0].listen)
    _ = try await publisher.perform(.declare(Self.queue("quorum")))
    #expect(try await publisher.perform(Self.message("a")) == .ok(.confirmed))
    guard case .queues(let reports) = try await nodes[2].ask(.queues(["q"])) else {
      Issue.record("no report")
      return
    }
    #expect(reports.map(\.members) == [all])
    #expect(reports.map(\.leader) == ["n1"])

    try await nodes[0].end(by: SIGKILL)
    #expect(try await nodes[1].sees(["n2", "n3"]), "\(nodes[1].log)")
    let consumer = WireClient(settings[1].listen)
    _ = try await consumer.perform(.consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    try await consumer.run { !$0.deliveries.isEmpty }
    #expect(consumer.deliveries.map(\.body) == [Array("a".utf8)])

    nodes[0] = try await NodeProcess(settings[0], in: directory)
    for node in nodes { #expect(try await node.sees(all), "\(node.log)") }
    for node in nodes { try await node.end(by: SIGTERM) }
    for node in nodes {
      #expect(node.log.hasSuffix("[info] shut down gracefully\n"), "\(node.log)")
    }
  }

  @Test func `a node that stands still is lost after the net-tick and found again`() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(2, in: directory)
    let first = try await NodeProcess(settings[0], in: directory)
    let second = try await NodeProcess(settings[1], in: directory)
    #expect(try await first.sees(["n1", "n2"]))
    let begin = ContinuousClock.now
    second.signal(SIGSTOP)
    #expect(try await first.sees(["n1"]))
    #expect(ContinuousClock.now - begin > .seconds(1))
    #expect(first.log.contains("lost the connection to n2: it was silent for 2"), "\(first.log)")
    second.signal(SIGCONT)
    #expect(try await first.sees(["n1", "n2"]))
    #expect(try await second.sees(["n1", "n2"]))
  }

  @Test func `two nodes never share a directory`() async throws {
    let directory = try ScratchDirectory()
    var settings = try NodeProcess.cluster(2, in: directory)
    settings[1].directory = settings[0].directory
    let node = try await NodeProcess(settings[0], in: directory)
    let file = try directory.write("other.json", settings[1].json.text())
    let result = try await LocalHost().run(
      Command(NodeProcess.program, ["broker", "--config", file], environment: [:]),
      timeout: .seconds(20))
    #expect(result.errors.contains("another node uses \(settings[0].directory)"))
    #expect(!result.succeeded)
    try await node.end(by: SIGKILL)
  }
}
