import Broker
import BrokerServer
import Environment
import Glibc
import TestNeeds
import TestSupport
import Testing

/// Nodes that are killed at any moment: while they write, while they begin a file or empty one,
/// while they read what they have. scripts/soak/broker asks for many kills.
@Suite(.needs(.processes, gate: .extended)) struct KillTests {
  private static let kills =
    getenv("STOAT_KILLS").flatMap { Int(String(cString: $0)) } ?? 10

  private let directory: ScratchDirectory
  private var draws = SeededGenerator(
    seed: getenv("STOAT_KILLS") == nil ? 1 : UInt64.random(in: 0 ... .max))

  init() throws { directory = try ScratchDirectory() }

  /// Takes all that is left, and judges; says whether the queues were empty in time.
  private func finish(_ loads: [QueueLoad], _ nodes: [NodeProcess]) async throws -> Bool {
    var isEmpty = false
    try await loads.run(for: .seconds(120), isPublishing: false) {
      guard loads.allSatisfy(\.isSettled),
        case .queues(let reports)? = try? await nodes[0].ask(.queues(nil)),
        reports.count == loads.count
      else { return false }
      var held = 0
      for report in reports {
        let leader = nodes.first { $0.settings.name == report.leader }
        guard case .queues(let own)? = try? await leader?.ask(.queues([report.name])),
          let replica = own.first?.replica
        else { return false }
        held += replica.ready + replica.held
      }
      isEmpty = held == 0
      return isEmpty
    }
    for load in loads { load.judge() }
    let counts = loads.map { "\($0.confirmed.count)" }.joined(separator: " and ")
    print("\(Self.kills) kills, \(nodes.count) nodes: \(counts) messages were confirmed")
    return isEmpty
  }

  @Test func `a lone node loses nothing, whenever it is killed`() async throws {
    var draws = draws
    var settings = try NodeProcess.cluster(1, in: directory)[0]
    settings.segmentSize = 1 << 16
    var node = try await NodeProcess(settings, in: directory)
    var loads: [QueueLoad] = []
    for type in ["classic", "quorum"] {
      loads.append(try await QueueLoad(type, from: settings.listen, to: settings.listen))
    }
    for _ in 0..<Self.kills * 3 / 5 {
      // Now and then it has not even read its journal.
      if draws.index(of: 5) > 0 { try await loads.awaitConfirms() }
      try await loads.run(for: .milliseconds(Int64(draws.index(of: 150))))
      try await node.end(by: SIGKILL)
      node = try NodeProcess(starting: settings, in: directory)
    }
    #expect(try await finish(loads, [node]))
  }

  @Test func `a cluster loses nothing, whoever is killed`() async throws {
    var draws = draws
    var settings = try NodeProcess.cluster(3, in: directory)
    for place in settings.indices { settings[place].segmentSize = 1 << 16 }
    var nodes: [NodeProcess] = []
    for settings in settings { nodes.append(try await NodeProcess(settings, in: directory)) }
    for node in nodes { #expect(try await node.sees(settings.map(\.name)), "\(node.log)") }
    let loads = [
      try await QueueLoad("classic", from: settings[0].listen, to: settings[1].listen),
      try await QueueLoad("quorum", from: settings[1].listen, to: settings[2].listen),
    ]
    for _ in 0..<Self.kills * 2 / 5 {
      if draws.index(of: 5) > 0 { try await loads.awaitConfirms() }
      try await loads.run(for: .milliseconds(Int64(draws.index(of: 300))))
      let first = draws.index(of: 3)
      // One, sometimes two, sometimes all.
      let places = (0..<[1, 1, 1, 2, 3][draws.index(of: 5)]).map { (first + $0) % 3 }
      for place in places { try await nodes[place].end(by: SIGKILL) }
      try await loads.run(for: .milliseconds(Int64(draws.index(of: 600))))
      for place in places {
        nodes[place] = try NodeProcess(starting: settings[place], in: directory)
      }
    }
    #expect(try await finish(loads, nodes))
  }
}
