import Environment
import Harness
import Operations

/// The steps of `draw-faults`: failures and operator actions in turn, each after a calm period.
///
/// They do not depend on the workload, and use only faults that the embedded broker has too. All
/// are optional, so a step that does not apply when it is due is skipped.
struct DrawnFaults {
  private enum Episode: CaseIterable {
    case kill, killMajority, restart, partition, lostLink, pause, slowLinks, lostClients
    case leaderTransfers, maintenance, memberChange

    static let ofOperators: [Episode] = [.leaderTransfers, .maintenance, .memberChange]
    static let failures = allCases.filter { !ofOperators.contains($0) }
  }

  /// Steps are aimed at the first three nodes.
  static let nodes = 3
  static let maxEpisodes = 20

  private var draws: SeededGenerator
  private let kinds: [QueueKind]
  private var steps: [ScenarioStep] = []
  /// The milliseconds since the last step that was added.
  private var waited: Int64 = 0

  /// The times are the same whichever queue types a run has.
  static func steps(episodes: Int, seed: UInt64, kinds: [QueueKind]) -> [ScenarioStep] {
    var faults = DrawnFaults(draws: SeededGenerator(seed: seed, stream: 0x6570_6973), kinds: kinds)
    let pools = [Episode.failures, Episode.ofOperators]
    var unused = pools
    for number in 0..<episodes {
      let turn = number % pools.count
      if unused[turn].isEmpty { unused[turn] = pools[turn] }
      faults.wait(number == 0 ? 14_000...18_000 : 4_000...8_000)
      faults.add(unused[turn].remove(at: faults.draws.index(of: unused[turn].count)))
    }
    return faults.steps
  }

  private mutating func add(_ episode: Episode) {
    let first = draws.index(of: Self.nodes)
    let second = (first + 1 + draws.index(of: Self.nodes - 1)) % Self.nodes
    let (node, pair) = (Self.node(first), FaultTarget.list([Self.node(first), Self.node(second)]))
    switch episode {
    case .kill, .killMajority:
      let target = episode == .kill ? node : pair
      add(.kill(target), for: 500...3_000, then: .start(target))
      wait(6_000...6_000)
    case .restart:
      add(.restart(node))
      wait(10_000...10_000)
    case .partition: add(.partition(.isolate(node)), for: 2_000...12_000, then: .heal(nil))
    case .lostLink:
      let options = FaultOptions().setting(.peers, to: .targets)
      add(.cutLink(pair), for: 500...2_500, then: .resetLinks(pair, options))
      wait(100...600)
      add(.heal(nil))
    case .pause: add(.pause(node), for: 1_000...9_000, then: .resume(node))
    case .slowLinks:
      var conditions = LinkConditions()
      conditions.delay = .milliseconds(draws.draw(in: 50...500))
      add(.slowLinks(node, conditions), for: 4_000...8_000, then: .heal(nil))
    case .lostClients: add(.resetClients(node))
    case .leaderTransfers:
      // A mirrored queue needs longer to move, and steps on one node must not overlap.
      for (turn, kind) in [QueueKind.quorum, .quorum, .quorum, .mirrored].enumerated() {
        if kinds.contains(kind) {
          add(.transferLeader(kind, Self.node((first + turn) % Self.nodes)))
        }
        wait(2_000...3_000)
      }
    case .maintenance: add(.drain(node), for: 4_000...7_000, then: .revive(node))
    case .memberChange:
      if kinds.contains(.quorum) { add(.removeMember(node)) }
      wait(4_000...7_000)
      if kinds.contains(.quorum) { add(.addMember(node)) }
    }
  }

  private static func node(_ index: Int) -> FaultTarget { .node(NodeID(UInt32(index + 1))) }

  private mutating func wait(_ milliseconds: ClosedRange<Int64>) {
    waited += draws.draw(in: milliseconds)
  }

  private mutating func add(_ fault: Fault, for milliseconds: ClosedRange<Int64>, then undo: Fault)
  {
    add(fault)
    wait(milliseconds)
    add(undo)
  }

  private mutating func add(_ fault: Fault) {
    steps.append(
      ScenarioStep(
        beginning: .after(DrawnTime(.milliseconds(waited))), fault: fault, isOptional: true))
    waited = 0
  }
}
