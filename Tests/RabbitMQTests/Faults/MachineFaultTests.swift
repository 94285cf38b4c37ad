import Environment
import Harness
import Hosts
import Operations
import Systems
import TestClusters
import TestNeeds
import TestSupport
import Testing

/// Clock faults, packet loss and corruption on a real cluster: first pretended, then done.
@Suite(.needs(.rabbitMQ, .root, gate: .extended)) struct MachineFaultTests {
  private typealias Catalogue = FaultCatalogueTests
  private static let (n2, n3) = (FaultTarget.node(NodeID(2)), FaultTarget.node(NodeID(3)))
  private static let faults: [Fault] = [
    .clockJump(n2, FaultOptions().setting(.direction, to: ClockDirection.backward)),
    .clockStrobe(.node(NodeID(1)), FaultOptions()),
    .slowLinks(n2, LinkConditions(packets: PacketConditions(lost: 50))),
  ]

  @Test func doneFaultsAreVerifiedAndPretendedOnesAreNot() async throws {
    var (process, token) = (Int32(0), "")
    try await TestCluster.run(nodes: 3) { options in
      (options.fakesClocks, options.disordersPackets, options.lacksNetem) = (true, true, true)
    } _: { cluster in
      try await pretend(on: cluster.system)
      try await inject(on: cluster.system)
      process = try #require(await cluster.system.processID(of: NodeID(1)))
      token = cluster.token
    }
    #expect(!LocalHost().directoryEntries("/dev/shm").contains("faketime_shm_\(process)"))
    #expect(try await PacketFilter.remove(token + "-loss-n2", on: LocalHost()) == false)
  }

  private func pretend(on system: RabbitMQSystem) async throws {
    let steps = Catalogue.steps(
      of: Self.faults.map { (0, $0) } + [(2, .corruptFile(Self.n3, FaultOptions()))])
    var plan = Catalogue.plan("pretended", steps, load: .seconds(3))
    plan.cluster.netTick = .seconds(1)
    let events = try await Catalogue.run(
      plan, on: DoNothingSystem(real: system, killsNodes: true), in: ScratchDirectory())
    #expect(events.map(\.stage) == Array(repeating: .unproved, count: 4), "\(events)")
    #expect(events.last?.detail.contains(".wal is unchanged") == true)
  }

  private func inject(on system: RabbitMQSystem) async throws {
    // Each step waits for the evidence of the one before.
    let faults = Self.faults + [.heal(nil), .corruptFile(Self.n3, FaultOptions()), .start(Self.n3)]
    var steps = Catalogue.steps(of: faults.map { (0, $0) })
    for index in steps.indices.dropFirst() {
      steps[index].trigger = .on(
        .proved(steps[index - 1].id), delay: .milliseconds(200), bound: .seconds(90))
    }
    let events = try await Catalogue.run(
      Catalogue.plan("done", steps, load: .seconds(20)), on: system, in: ScratchDirectory())
    #expect(events.map(\.stage) == Array(repeating: .proved, count: 6), "\(events)")
    let offset = try #require(events.first?.evidence?.figures.last?.value)
    #expect(abs(offset + 120_000_000_000) < 1_000_000_000)
    #expect(await system.acceptsClients(NodeID(3)), "the corrupted node runs or was replaced")
  }
}
