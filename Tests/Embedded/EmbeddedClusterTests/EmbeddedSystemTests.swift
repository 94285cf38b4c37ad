import AMQP
import BrokerControl
import EmbeddedCluster
import Environment
import Harness
import Hosts
import Operations
import Sockets
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// A cluster of our own broker behind relays, as a run has it.
@Suite(.needs(.processes)) struct EmbeddedSystemTests {
  private static let quorum = QueuePlan(
    id: QueueID(0), name: "q", kind: .quorum,
    mirroring: Mirroring(replicas: 1, syncMode: .automatic, promoteOnFailure: .always),
    groupSize: 0, required: [])

  private func client(
    of node: NodeID, _ system: EmbeddedSystem
  ) throws -> WireClient {
    let place = system.endpoint(of: node)
    var configuration = SessionConfiguration()
    configuration.user = system.credentials.user
    configuration.password = system.credentials.password
    return WireClient(try #require(TCPEndpoint("\(place.host):\(place.port)")), configuration)
  }

  private func state(
    _ system: EmbeddedSystem, on node: NodeID
  ) async throws -> QueueState? {
    try await system.queueStates(["q"], on: node).first
  }

  @Test func `three nodes lose a host, a link and nothing else`() async throws {
    let scratch = try ScratchDirectory()
    let host = LocalHost()
    let options = ClusterOptions(nodeExecutable: StoatProgram.path("stoat-node"))
    let system = try await EmbeddedSystem(
      on: [
        NodeHost(
          host: host, address: NodeLayout.ownAddress, directory: scratch.path,
          nodeExecutable: options.nodeExecutable)
      ],
      from: host,
      plan: ClusterPlan(
        nodes: 3, partitionHandling: .ignore, netTick: .seconds(1), bootDeadline: .seconds(60)),
      directory: scratch.path, journal: RecordingJournal(),
      token: "embedded-\(UInt64.random(in: 0 ... .max))", options: .init(options))
    do {
      try await system.start()
      try await endure(system)
    } catch {
      Issue.record("\(error)")
    }
    #expect(await system.stop() == [])
  }

  /// Applies and undoes operator faults on a node that does not lead the queue.
  private func operate(on node: NodeID, of system: EmbeddedSystem) async throws {
    let peer = system.nodes[0]
    let others: [NodeID]? = system.nodes.filter { $0 != node }
    let all: [NodeID]? = system.nodes
    try await system.removeMember(node, from: ["q"], via: peer)
    #expect(try await eventually { try await system.members(of: ["q"], via: peer) == [others] })
    try await system.addMember(node, to: ["q"], via: peer)
    #expect(try await eventually { try await system.members(of: ["q"], via: peer) == [all] })
    try await system.drain(node)
    #expect(try await system.maintenanceStatus(of: node).isListening == false)
    try await system.revive(node)
    try await system.raise(.disk, on: node)
    #expect(try await system.alarms(on: node) == [.disk])
    try await system.clear(.disk, on: node)
    #expect(try await system.alarms(on: node) == [])
  }

  private func endure(_ system: EmbeddedSystem) async throws {
    let nodes = system.nodes
    let publisher = try client(of: nodes[0], system)
    let declaration = QueueDeclaration(
      queue: "q", durable: true, arguments: ["x-queue-type": "quorum"])
    _ = try await publisher.perform(.declare(declaration))
    let message = ChannelOperation.publish(Publication(routingKey: "q", body: [1]))
    #expect(try await publisher.perform(message) == .ok(.confirmed))
    #expect(try await state(system, on: nodes[2])?.leader == nodes[0])

    try await operate(on: nodes[2], of: system)

    try await system.transferLeader(of: Self.quorum, to: nodes[1])
    #expect(try await eventually { try await state(system, on: nodes[2])?.leader == nodes[1] })

    // Without its links n2 cannot lead, and sees nobody once the net-tick is over.
    let ways = nodes.filter { $0 != nodes[1] }.flatMap { other in
      let way = LinkWay(from: .node(nodes[1]), to: .node(other))
      return [way, way.reversed]
    }
    try await system.cut(ways, onlyStream: false)
    #expect(
      try await eventually { try await system.clusterView(of: nodes[1]).running == [nodes[1]] })
    #expect(
      try await eventually {
        let leader = try await state(system, on: nodes[0])?.leader
        return leader != nil && leader != nodes[1]
      })
    #expect(try await system.probe(ways).stalled == ways.count)
    try await system.open(ways)
    #expect(try await eventually { try await system.clusterView(of: nodes[1]).running == nodes })

    try await system.killHost(nodes[2])
    #expect(try await system.isSilent(nodes[2]))
    #expect(try await publisher.perform(message) == .ok(.confirmed))
    try await system.launch(nodes[2])
    try await system.awaitBoot(nodes[2]) { Issue.record("\($0)") }
    #expect(
      await eventually {
        // The control socket may open after the client port.
        let replicas = (try? await state(system, on: nodes[2]))?.replicas ?? []
        return replicas.map(\.depth) == [2, 2, 2]
          && replicas.allSatisfy { $0.digest != nil && $0.digest == replicas[0].digest }
      })
  }
}
