import Environment
import Harness
import Hosts
import Operations
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// A real cluster whose nodes are on three hosts, and the controller on none of them: this machine
/// under three names and three addresses.
@Suite(.needs(.rabbitMQ, gate: .extended)) struct SeveralHostsTests {
  private let n1 = NodeID(1)
  private let n2 = NodeID(2)
  private let n3 = NodeID(3)
  private let all = [NodeID(1), NodeID(2), NodeID(3)]
  private let names = ["h1", "h2", "h3"]
  private let scratch: ScratchDirectory
  private let machine = LocalHost()
  private let token = "hosts-\(UInt64.random(in: 0 ... .max))"
  private let journal = RecordingJournal()

  init() throws { scratch = try ScratchDirectory() }

  private func system(
    on names: [String], server: String? = nil
  ) async throws -> RabbitMQSystem {
    let places = names.enumerated().map { number, name in
      NodeHost(
        host: NamedHost(name), address: "127.0.0.\(number + 1)",
        directory: "\(scratch.path)/\(name)", nodeExecutable: StoatProgram.path("stoat-node"))
    }
    let hosts = try await RabbitMQHost.find(home: TestedRabbitMQ.home, on: places).map { host in
      var host = host
      if let server { host.installation.serverScript = server }
      return host
    }
    return try await RabbitMQSystem(
      on: hosts, from: machine,
      plan: ClusterPlan(
        nodes: names.count, partitionHandling: .ignore, netTick: .seconds(5),
        bootDeadline: .seconds(120)),
      directory: "\(scratch.path)/run", journal: journal, token: token,
      options: RabbitMQSystem.Options(nodeExecutable: StoatProgram.path("stoat-node")) { print($0) }
    )
  }

  @Test func aClusterOfThreeHosts() async throws {
    let begin = ContinuousClock.now
    let system = try await system(on: names)
    do {
      try await system.start()
      print("boot on three hosts: \(ContinuousClock.now - begin)")
      try await expectEachOnItsHost(system)
      try await expectClientsCutOff(system)
      try await expectPartition(system)
      try await expectOneWayCut(system)
      try await expectSlowLink(system)
      try await expectRestart(system)
    } catch {
      _ = await system.stop()
      throw error
    }
    #expect(await system.stop() == [])
    try expectNothingLeft(of: system)
    for node in all {
      let home = "\(scratch.path)/run/nodes/\(node)"
      #expect(machine.readText(system.layout.keptLogFile(of: node))?.contains("RabbitMQ") == true)
      #expect(machine.readText("\(home)/config/inetrc")?.contains("\"\(node)\"") == true)
      #expect(machine.directoryEntries("\(home)/data") == [])
    }
    print("all of it: \(ContinuousClock.now - begin)")
  }

  private func expectEachOnItsHost(_ system: RabbitMQSystem) async throws {
    for (node, name) in zip(all, names) {
      #expect(try await system.clusterView(of: node).running == all)
      let pid = try #require(await system.processID(of: node))
      let own = try await NamedHost(name).processes(marked: token)
      // The node, its port mapper and its relay; a node may have helpers.
      #expect(own.count >= 3 && own.contains { $0.pid == pid })
      // Each service listens at its host's address alone.
      let service = system.layout.places.service(of: node)
      #expect(service.host == "127.0.0.\(node.rawValue)")
      for port in [service.port, system.layout.places.peerPort(of: node)] {
        #expect(machine.listener(at: service.host, port: port)?.host == service.host)
        #expect(machine.listener(at: "127.0.0.9", port: port) == nil)
      }
    }
    let place = Setting("host of n2", "h2, 127.0.0.2, \(scratch.path)/h2/\(token)")
    #expect(await system.describe().settings.contains(place))
    // Only the links of clients begin at the controller.
    #expect(machine.processes(marked: token).count > 9)
    #expect(system.relays.parts.map(\.relay.host.name) == names + [HostName.controller])
  }

  /// What a broker says to a client that greets it; nil if nothing comes.
  private func greeting(_ system: RabbitMQSystem, _ timeout: Duration) async -> [UInt8]? {
    let endpoint = system.endpoint(of: n1)
    return try? await machine.exchange(
      Array("AMQP".utf8) + [0, 0, 9, 1], with: .tcp(endpoint.host, port: endpoint.port),
      until: .length(at: 3, more: 8), timeout: timeout)
  }

  private func expectClientsCutOff(_ system: RabbitMQSystem) async throws {
    #expect(await greeting(system, .seconds(30)) != nil)
    let way = LinkWay(from: .clients(n1), to: .node(n1))
    try await system.cut([way, way.reversed], onlyStream: false)
    #expect(await greeting(system, .milliseconds(300)) == nil)
    #expect(try await system.probe([way, way.reversed]).stalled == 2)
    // One relay alone carries them.
    #expect(system.widestLinkSpread == nil)
    try await system.open([way, way.reversed])
    #expect(await greeting(system, .seconds(30)) != nil)
  }

  private func expectPartition(_ system: RabbitMQSystem) async throws {
    let ways = all.dropFirst().flatMap { node in
      [
        LinkWay(from: .node(n1), to: .node(node)), LinkWay(from: .node(node), to: .node(n1)),
      ]
    }
    #expect(try await system.probe(ways).passedBytes > 0)
    try await system.cut(ways, onlyStream: false)
    let begin = ContinuousClock.now
    let probe = try await system.probe(ways)
    #expect(probe.ways == 4 && probe.stalled == 4 && probe.passedBytes == 0)
    let isSeen = await eventually {
      var views: [[NodeID]?] = []
      for node in all { views.append(try? await system.clusterView(of: node).running) }
      return views == [[n1], [n2, n3], [n2, n3]]
    }
    print("both sides saw the cut after \(ContinuousClock.now - begin)")
    #expect(isSeen)
    #expect(try await system.probe(ways).passedBytes == 0)
    let spread = try #require(system.widestLinkSpread)
    print("the relays were \(spread) apart")
    try await system.open(ways)
    #expect(try await system.probe(ways).stalled == 0)
  }

  private func expectOneWayCut(_ system: RabbitMQSystem) async throws {
    let way = LinkWay(from: .node(n2), to: .node(n3))
    try await system.cut([way], onlyStream: true)
    #expect(try await system.probe([way]).stalled == 1)
    #expect(try await system.probe([way.reversed]).stalled == 0)
    try await system.open([way])
    #expect(try await system.probe([way]).stalled == 0)
  }

  /// Both relays of a direction have to have done what is told of it.
  private func expectSlowLink(_ system: RabbitMQSystem) async throws {
    let way = LinkWay(from: .node(n2), to: .node(n3))
    try await system.shape(
      [way],
      LinkConditions(
        delay: .milliseconds(10), stallEvery: .milliseconds(100), stallFor: .milliseconds(20)))
    let isSeen = try await eventually {
      let probe = try await system.probe([way])
      return probe.shaped == 1 && probe.unstalled == 0 && probe.delayedChunks > 0
    }
    #expect(isSeen)
    try await system.smooth([way])
    #expect(try await system.probe([way]).shaped == 0)
  }

  /// The restart also ends the partition, which `ignore` never does.
  private func expectRestart(_ system: RabbitMQSystem) async throws {
    try await system.killHost(n1)
    #expect(await system.processID(of: n1) == nil)
    #expect(try await system.isSilent(n1))
    try await system.launch(n1)
    #expect(try await !system.isSilent(n1))
    try await system.awaitBoot(n1) { print("retry: \($0)") }
    let isWhole = await eventually {
      for node in all {
        let view = try? await system.clusterView(of: node)
        guard view == ClusterView(running: all, partitioned: []) else { return false }
      }
      return true
    }
    #expect(isWhole)
  }

  private func expectNothingLeft(of system: RabbitMQSystem) throws {
    #expect(machine.processes(marked: token) == [])
    for port in system.layout.places.ports { try machine.checkFree("0.0.0.0", port: port) }
    let names = system.hosts.map(\.place.host.name)
    for name in names {
      #expect(machine.directoryEntries("\(scratch.path)/\(name)") == [])
      #expect(
        machine.directoryEntries("\(scratch.path)/run/network/\(name)") == [
          "epmd.log", "relay.log",
        ])
    }
    #expect(Set(journal.entries.map(\.host)) == Set(names + [HostName.controller]))
  }

  /// Of a start that fails nothing stays on any host, and what the nodes said is in the run
  /// directory.
  @Test func aStartThatFailsOnTenHosts() async throws {
    let server = try scratch.script("server", "echo no room on $RABBITMQ_NODENAME; exit 1")
    let system = try await system(on: (1...10).map { "h\($0)" }, server: server)
    let begin = ContinuousClock.now
    let failure = await #expect(throws: SystemFailure.self) { try await system.start() }
    print("ten hosts set up: \(ContinuousClock.now - begin)")
    let text = failure?.description ?? ""
    #expect(text.hasPrefix("n1 exited during boot: no room on r1@n1 "), "\(text)")
    #expect(text.hasSuffix("/nodes/n1/logs/stdout.log on h1)"), "\(text)")
    #expect(await system.stop() == [])
    print("and taken down: \(ContinuousClock.now - begin)")
    try expectNothingLeft(of: system)
    let said = machine.readText("\(scratch.path)/run/nodes/n10/logs/stdout.log")
    #expect(said?.hasPrefix("no room on r10@n10") == true)
  }
}
