import AMQP
import Broker
import BrokerServer
import Foundation
import TestNeeds
import TestSupport
import Testing

/// A data directory that a release wrote opens with all its messages and policies.
@Suite(.needs(.processes)) struct ReleasedDataTests {
  @Test func theDataOf4bac84aOpensWhole() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    try FileManager.default.copyItem(
      atPath: ProjectFiles.root + "/Tests/Fixtures/4bac84a/broker-data", toPath: settings.directory)
    let node = try await NodeProcess(settings, in: directory)

    let client = WireClient(settings.listen)
    for queue in ["orders.classic", "orders.quorum"] {
      let bodies = try await drain(queue, with: client)
      // Message 0 was acknowledged. The stored max-length of 2 must drop none of the others.
      #expect(bodies == (1...5).map { "\(queue) \($0)" })
    }
    let policy = Policy(
      name: "short", pattern: "^orders", priority: 1, definition: #"{"max-length":2}"#,
      isActive: false)
    #expect(try await node.ask(.policies) == .policies([policy]))
    #expect(node.log.contains("policy 'short' is inactive"))
    let answer = try await node.ask(.setPolicy(policy))
    #expect(answer == .done)
    var active = policy
    active.isActive = true
    #expect(try await node.ask(.policies) == .policies([active]))
    guard case .queues(let queues) = try await node.ask(.queues(nil)) else {
      Issue.record("the node lists no queues")
      return
    }
    #expect(queues.filter { $0.type == .quorum }.map(\.name) == ["orders.quorum"])
  }

  @Test func theDataOfFormat2OpensWhole() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    try FileManager.default.copyItem(
      atPath: ProjectFiles.root + "/Tests/Fixtures/broker-data-2", toPath: settings.directory)
    let node = try await NodeProcess(settings, in: directory)

    let client = WireClient(settings.listen)
    for queue in ["orders.classic", "orders.quorum"] {
      let bodies = try await drain(queue, with: client)
      #expect(bodies == (1...3).map { "\(queue) \($0)" })
    }
    guard case .queues(let queues) = try await node.ask(.queues(nil)) else {
      Issue.record("the node lists no queues")
      return
    }
    #expect(!queues.map(\.name).contains("gone"))
  }

  @Test func theDataOfFormat3OpensWhole() async throws {
    let directory = try ScratchDirectory()
    var nodes: [NodeProcess] = []
    for settings in try NodeProcess.cluster(3, in: directory) {
      try FileManager.default.copyItem(
        atPath: ProjectFiles.root + "/Tests/Fixtures/broker-data-3/" + settings.name,
        toPath: settings.directory)
      nodes.append(try await NodeProcess(settings, in: directory))
    }
    for node in nodes { #expect(try await node.sees(["n1", "n2", "n3"]), "\(node.log)") }

    let client = WireClient(nodes[0].settings.listen)
    let mirrored = try await drain("ha.orders", with: client)
    #expect(mirrored == (1...3).map { "ha.orders \($0)" })
    // Messages 1 to 5 were published to each. x-max-length-bytes of the quorum queue fits three.
    for (queue, limit) in [("short.orders", 2), ("late.orders", 3), ("orders.quorum", 3)] {
      let stored = try await drain(queue, with: client)
      #expect(stored == (1...5).suffix(limit).map { "\(queue) \($0)" })
      let bodies: [String] = (6...9).map { "\(queue) \($0)" }
      for body in bodies {
        _ = try await client.perform(
          .publish(Publication(routingKey: queue, body: Array(body.utf8))))
      }
      let kept = try await drain(queue, with: client)
      #expect(kept == Array(bodies.suffix(limit)))
    }

    // "late" is in the metadata log, and the other two are in the snapshot.
    let policies = [
      Policy(name: "ha-all", pattern: #"^ha\."#, priority: 0, definition: #"{"ha-mode":"all"}"#),
      Policy(
        name: "late", pattern: #"^late\."#, priority: 1,
        definition: #"{"ha-mode":"all","max-length":3}"#, applyTo: .classicQueues),
      Policy(name: "short", pattern: #"^short\."#, priority: 0, definition: #"{"max-length":2}"#),
    ]
    #expect(try await nodes[0].ask(.policies) == .policies(policies))
    guard case .queues(let queues) = try await nodes[0].ask(.queues(nil)) else {
      Issue.record("the node lists no queues")
      return
    }
    #expect(queues.filter { $0.mirroring != nil }.map(\.name) == ["ha.orders", "late.orders"])

    let event = Publication(exchange: "events", routingKey: "", body: Array("event".utf8))
    _ = try await client.perform(.publish(event))
    let routed = try await drain("ha.orders", with: client)
    #expect(routed == ["event"])
    // The unbind deletes the fanout exchange, so that its name is free for another type.
    let binding = QueueBinding(queue: "ha.orders", exchange: "events", routingKey: "")
    _ = try await client.perform(.unbind(binding))
    let direct = ExchangeDeclaration(exchange: "events", type: "direct")
    #expect(try await client.perform(.declareExchange(direct)) == .ok(.done))
    for node in nodes { #expect(try await node.sees(["n1", "n2", "n3"]), "\(node.log)") }
  }

  @Test func theDataOfFormat4OpensWhole() async throws {
    let directory = try ScratchDirectory()
    var nodes: [NodeProcess] = []
    for settings in try NodeProcess.cluster(3, in: directory).prefix(2) {
      try FileManager.default.copyItem(
        atPath: ProjectFiles.root + "/Tests/Fixtures/broker-data-4/" + settings.name,
        toPath: settings.directory)
      nodes.append(try await NodeProcess(settings, in: directory))
    }
    for node in nodes { #expect(try await node.sees(["n1", "n2"]), "\(node.log)") }

    let client = WireClient(nodes[0].settings.listen)
    for (queue, voters) in [("snapshot.orders", ["n1", "n2"]), ("log.orders", ["n1"])] {
      // A quorum queue with a single active consumer refuses basic.get.
      let request = ConsumeRequest(queue: queue, consumerTag: queue, noAck: true)
      #expect(try await client.perform(.consume(request)) == .ok(.consuming(consumerTag: queue)))
      try await client.run { $0.deliveries.count >= 3 }
      // One more round trip lets any surplus message arrive.
      _ = try await client.perform(.declare(QueueDeclaration(queue: queue, passive: true)))
      let bodies = client.takeDeliveries().map { String(decoding: $0.body, as: UTF8.self) }
      #expect(bodies == (1...3).map { "\(queue) \($0)" })
      #expect(try await nodes[0].ask(.operate(.voters(queue: queue))) == .voters(voters))
    }
  }

  private func drain(_ queue: String, with client: WireClient) async throws -> [String] {
    var bodies: [String] = []
    while case .ok(.message(let message)) = try await client.perform(
      .get(queue: queue, noAck: true))
    {
      bodies.append(String(decoding: message.body, as: UTF8.self))
    }
    return bodies
  }
}
