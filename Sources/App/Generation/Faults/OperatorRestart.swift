import Harness
import Operations
import Scenarios

/// What an operator must do when Mnesia stays partitioned after a heal: restart one side. A
/// schedule that needs it cuts off one node only, so that the side is known.
struct OperatorRestart {
  private static let delay = 3_000

  /// The faults after which the cluster does not reunite by itself.
  let causes: [FaultKind]

  init(for draft: ScenarioDraft, on target: GenerationTarget) {
    let mode = draft.partitionHandling ?? .ignore
    if !target.usesMnesia || mode == .autoheal {
      causes = []
    } else if mode == .pauseMinority {
      // A suspended node cannot notice that it was in a minority.
      causes = [.pause]
    } else {
      causes = FaultKind.allCases.filter(\.disconnectsPeers)
    }
  }

  func isNeeded(after steps: [FaultStep]) -> Bool {
    steps.contains { causes.contains($0.fault.kind) }
  }

  /// The node to restart; nil if the steps cut off none, or may cut off several.
  func node(after steps: [FaultStep]) -> NodeID? {
    let nodes = Survivability.namedNodes(of: steps.filter { causes.contains($0.fault.kind) }) ?? []
    return nodes.count == 1 ? nodes[0] : nil
  }

  /// The steps followed by the restart, if they need one.
  func appended(to steps: [FaultStep]) -> [FaultStep] {
    guard let node = node(after: steps) else { return steps }
    let time = (steps.map(\.trigger.latest.inMilliseconds).max() ?? 0) + Self.delay
    var restart = FaultEpisode()
    let kill = restart.add(.kill(.node(node)), .at(time))
    restart.end(kill, .at(time + 1_000))
    return FaultEpisode.merge(FaultEpisode.episodes(of: steps) + [restart])
  }

  /// Whether the last steps are the restart.
  func ends(_ steps: [FaultStep]) -> Bool {
    guard steps.count > 2, let node = node(after: steps) else { return false }
    let (kill, start) = (steps[steps.count - 2], steps[steps.count - 1])
    return kill.fault == .kill(.node(node)) && start.fault == .start(.sameAs(kill.id))
      && steps.dropLast(2).allSatisfy { $0.trigger.latest < kill.trigger.latest }
  }
}
