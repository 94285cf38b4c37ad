import AMQP
import Broker
import BrokerServer
import Environment
import Glibc
import TestNeeds
import TestSupport
import Testing

/// Clients that mean harm, or know no better: the others go on, and the node's memory is bounded.
/// scripts/soak/broker asks for more of them.
@Suite(.needs(.processes, gate: .extended)) struct HostileClientTests {
  private static let connections =
    getenv("STOAT_HALF_OPEN").flatMap { Int(String(cString: $0)) } ?? 1_000
  private static let conversations =
    getenv("STOAT_BAD_FRAMES").flatMap { Int(String(cString: $0)) } ?? 300

  private let directory: ScratchDirectory

  init() throws { directory = try ScratchDirectory() }

  /// A client that does as it should, and what it does.
  private func honest(_ node: NodeProcess) async throws -> WireClient {
    let client = WireClient(node.settings.listen)
    _ = try await client.perform(.declare(QueueDeclaration(queue: "honest", durable: true)))
    try await work(client)
    return client
  }

  private func work(_ client: WireClient) async throws {
    let publication = Publication(routingKey: "honest", body: [1])
    #expect(try await client.perform(.publish(publication)) == .ok(.confirmed))
    guard case .ok(.message) = try await client.perform(.get(queue: "honest", noAck: true)) else {
      Issue.record("the message is gone")
      return
    }
  }

  @Test func `connections that say nothing are ended, and cost others nothing`() async throws {
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    let node = try await NodeProcess(settings, in: directory)
    let client = try await honest(node)
    var silent: [RawClient] = []
    for place in 0..<Self.connections {
      silent.append(RawClient(settings.listen))
      silent[place].send(Array(ProtocolHeader.bytes.prefix(place % 9)))
      // Also meanwhile: it sends its heartbeats only when it is given a turn.
      if place % 200 == 0 { try await work(client) }
    }
    for _ in 0..<20 { try await work(client) }
    #expect(node.memory < 200 << 20)
    for silent in silent {
      var bytes = silent.read(milliseconds: 30_000)
      while bytes?.isEmpty == false { bytes = silent.read(milliseconds: 30_000) }
      #expect(bytes == nil)
    }
    try await work(client)
  }

  @Test func `damaged frames end their connection at most`() async throws {
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    let node = try await NodeProcess(settings, in: directory)
    let declaration = QueueDeclaration(
      queue: "q", arguments: ["x-max-length": 3, "a": .array([1, "b"])])
    let frames = [
      try RawClient.frame(.queue(.declare(declaration))),
      try RawClient.publish(Array(repeating: 7, count: 300), to: "q"),
      try RawClient.frame(.basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c")))),
      try RawClient.frame(.basic(.ack(deliveryTag: 1, multiple: true))),
    ]
    var mutator = ByteMutator(seed: .random(in: 0 ... .max), stream: 1)
    for _ in 0..<Self.conversations {
      let liar = RawClient(settings.listen)
      try liar.open()
      for frame in frames { liar.send(mutator.mutated(frame), patience: 100) }
      _ = liar.read(milliseconds: 5)
    }
    _ = try await honest(node)
    #expect(node.memory < 200 << 20)
    #expect(!node.log.contains("[error]"), "\(node.log)")
  }

  @Test func `a client that reads nothing is given no more than it can take`() async throws {
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    let node = try await NodeProcess(settings, in: directory)
    let client = try await honest(node)
    _ = try await client.perform(.declare(QueueDeclaration(queue: "q", durable: true)))
    let publisher = RawClient(settings.listen)
    try publisher.open()
    let message = try RawClient.publish(Array(repeating: 7, count: 1 << 20), to: "q")
    for _ in 0..<64 { #expect(publisher.send(message) == message.count) }
    let isThere = try await eventually {
      guard case .queues(let reports) = try await node.ask(.queues(["q"])) else { return false }
      return reports.first?.replica?.ready == 64
    }
    #expect(isThere)
    // A confirm shows that the journal has written those messages, and needs no more buffers.
    try await work(client)
    let before = node.memory
    let reader = RawClient(settings.listen)
    try reader.open()
    reader.send(
      try RawClient.frame(
        .basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c", noAck: true)))))
    let isServed = try await eventually {
      guard case .queues(let reports) = try await node.ask(.queues(["q"])) else { return false }
      return reports.first?.replica?.ready != 64
    }
    #expect(isServed)
    for _ in 0..<20 { try await work(client) }
    #expect(node.memory < before + 32 << 20)
  }

  @Test func `who publishes without confirms waits while his queue has no leader`() async throws {
    var settings = try NodeProcess.cluster(3, in: directory)
    // A machine without time needs some for all that has gathered.
    for place in settings.indices { settings[place].netTick = .seconds(20) }
    var nodes: [NodeProcess] = []
    for settings in settings { nodes.append(try await NodeProcess(settings, in: directory)) }
    for node in nodes { #expect(try await node.sees(settings.map(\.name)), "\(node.log)") }
    let client = WireClient(settings[0].listen)
    let declaration = QueueDeclaration(
      queue: "q", durable: true, arguments: ["x-queue-type": "quorum"])
    _ = try await client.perform(.declare(declaration))
    let publisher = RawClient(settings[0].listen)
    try publisher.open()
    let message = try RawClient.publish(Array(repeating: 7, count: 1 << 20), to: "q")
    publisher.send(message)
    let hasOne = try await eventually {
      guard case .queues(let reports) = try await nodes[0].ask(.queues(["q"])) else { return false }
      return reports.first?.replica?.ready == 1
    }
    #expect(hasOne)
    for node in nodes.dropFirst() { try await node.end(by: SIGKILL) }
    var taken = 0
    while taken < 200 << 20 {
      let count = publisher.send(message, patience: 1_000)
      taken += count
      if count < message.count { break }
    }
    // What the node takes, and what the kernel keeps for both sides.
    #expect(taken < 64 << 20)
    #expect(nodes[0].memory < 200 << 20)
    for place in 1...2 { nodes[place] = try await NodeProcess(settings[place], in: directory) }
    let isThere = try await eventually {
      guard case .queues(let reports) = try await nodes[0].ask(.queues(["q"])) else { return false }
      return reports.first?.replica?.ready == 1 + taken / message.count
    }
    #expect(isThere, "\(nodes[0].log)")
  }
}
