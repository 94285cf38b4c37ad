import Environment
import Harness
import Hosts
import Operations
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Attaching from a host that has no machine: whatever the system does there goes through `Host`.
@Suite(.needs(.processes, gate: .attached)) struct AttachedSystemTests {
  private let clock = LeapingClock()
  private let journal = RecordingJournal()
  private let host: ScriptedHost

  init() {
    host = ScriptedHost(name: "h1", clock: clock) { _, _ in ScriptedProcess(says: "it began") }
  }

  /// `connection.start` as a broker sends it.
  private func greeting(version: String, cluster: String = "rabbit@a") -> [UInt8] {
    func short(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + Array(text.utf8) }
    func long(_ bytes: [UInt8]) -> [UInt8] { [0, 0, 0, UInt8(bytes.count)] + bytes }
    let properties = [
      ("product", "RabbitMQ"), ("version", version), ("cluster_name", cluster),
    ].flatMap { name, value in short(name) + Array("S".utf8) + long(Array(value.utf8)) }
    let method =
      [0, 10, 0, 10, 0, 9] + long(properties) + long(Array("PLAIN".utf8))
      + long(Array("en_US".utf8))
    return [1, 0, 0] + long(method) + [0xCE]
  }

  private func system(nodes: Int = 1) async throws -> AttachedSystem {
    let addresses = try (1...nodes).map { node in
      try AttachedAddress(parsing: "amqp://u:p@10.0.0.\(node)")
    }
    return try await AttachedSystem(
      addresses, from: host, directory: "/run", journal: journal, token: "attached",
      options: AttachedSystem.Options(nodeExecutable: "/stoat-node", netOctet: 7), clock: clock)
  }

  private func serve(_ versions: String...) {
    for (place, version) in versions.enumerated() {
      let greeting = greeting(version: version)
      host.listen(at: .tcp("10.0.0.\(place + 1)", port: 5672)) { request in
        request.starts(with: Array("AMQP".utf8)) ? greeting : nil
      }
    }
  }

  @Test func theRelayOfTheHostIsStartedAndTold() async throws {
    serve("3.10.8", "3.10.8")
    let system = try await system(nodes: 2)
    #expect(system.greeting == BrokerGreeting(product: "RabbitMQ", version: "3.10.8"))
    #expect(host.claims.count == 1)
    let relay = ScriptedRelay(at: "/run/network/relay.sock", on: host, process: 1_000)
    try await system.start()
    try await system.cut(
      [LinkWay(from: .clients(NodeID(2)), to: .node(NodeID(2)))], onlyStream: false)
    #expect(
      relay.told.map { $0.split(separator: " ").prefix(3).joined(separator: " ") } == [
        "link c.n1 c.n1", "link c.n2 c.n2", "cut c.n2 n2",
      ])
    // Clients run where the controller does.
    #expect(system.endpoint(of: NodeID(2)).host == "127.0.0.9")
    #expect(journal.entries.contains(.healRelay(socket: "/run/network/relay.sock", host: "h1")))
    #expect(host.running.count == 1)
    #expect(await system.stop() == [])
    #expect(host.running.isEmpty && host.claims.isEmpty)
    #expect(await system.stop() == [])
  }

  @Test func aRelayThatDoesNotAnswerIsGivenUp() async throws {
    serve("3.10.8")
    let system = try await system()
    host.listen(at: .unix(system.relays.parts[0].relay.socket)) { _ in nil }
    let failure = await #expect(throws: SystemFailure.self) { try await system.start() }
    #expect(failure?.kind == .timedOut)
    let text = failure?.description ?? ""
    #expect(text.contains("relay.sock on h1 did not answer 'pid' in "), "\(text)")
    #expect(text.contains("(TCP proxy log: it began"), "\(text)")
    #expect((10...20).contains((clock.now() - .zero).components.seconds))
    #expect(await system.stop() == [])
    #expect(host.running.isEmpty && host.claims.isEmpty)
  }

  @Test func aBrokerThatIsNotThereIsNamed() async throws {
    let failure = await #expect(throws: SystemFailure.self) { try await system() }
    #expect(failure?.kind == .unavailable)
    let text = failure?.description ?? ""
    #expect(text.contains("answers at 10.0.0.1:5672: could not connect"), "\(text)")
    #expect(host.claims.isEmpty)
  }

  @Test func brokersOfSeveralVersionsAreRefused() async throws {
    serve("3.10.8", "3.13.7")
    let failure = await #expect(throws: SystemFailure.self) { try await system(nodes: 2) }
    #expect(failure?.description.contains("RabbitMQ 3.10.8, RabbitMQ 3.13.7") == true)
  }

  @Test func nodesMayAnnounceDifferentClusterNames() async throws {
    for (place, cluster) in ["rabbit@a", "rabbit@b"].enumerated() {
      let greeting = greeting(version: "3.10.8", cluster: cluster)
      host.listen(at: .tcp("10.0.0.\(place + 1)", port: 5672)) { _ in greeting }
    }
    let system = try await system(nodes: 2)
    #expect(system.nodes.count == 2)
  }

  @Test func anAddressCountsOnce() async throws {
    serve("3.10.8")
    let address = try AttachedAddress(parsing: "amqp://u:p@10.0.0.1")
    let failure = await #expect(throws: SystemFailure.self) {
      try await AttachedSystem(
        [address, address], from: host, directory: "/run", journal: journal, token: "attached",
        options: AttachedSystem.Options(nodeExecutable: "/stoat-node", netOctet: 7), clock: clock)
    }
    #expect(failure?.description.contains("10.0.0.1:5672 is listed twice") == true)
  }
}
