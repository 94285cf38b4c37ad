import AMQP
import Broker
import BrokerServer
import Foundation
import TestSupport
import Testing

/// A data directory that a release wrote opens with all its messages and policies.
@Suite struct ReleasedDataTests {
  @Test func theDataOf4bac84aOpensWhole() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    try FileManager.default.copyItem(
      atPath: ProjectFiles.root + "/Tests/Fixtures/4bac84a/broker-data", toPath: settings.directory)
    let node = try await NodeProcess(settings, in: directory)

    let client = WireClient(settings.listen)
    for queue in ["orders.classic", "orders.quorum"] {
      var bodies: [String] = []
      while case .ok(.message(let message)) = try await client.perform(
        .get(queue: queue, noAck: true))
      {
        bodies.append(String(decoding: message.body, as: UTF8.self))
      }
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
      var bodies: [String] = []
      while case .ok(.message(let message)) = try await client.perform(
        .get(queue: queue, noAck: true))
      {
        bodies.append(String(decoding: message.body, as: UTF8.self))
      }
      #expect(bodies == (1...3).map { "\(queue) \($0)" })
    }
    guard case .queues(let queues) = try await node.ask(.queues(nil)) else {
      Issue.record("the node lists no queues")
      return
    }
    #expect(!queues.map(\.name).contains("gone"))
  }
}
