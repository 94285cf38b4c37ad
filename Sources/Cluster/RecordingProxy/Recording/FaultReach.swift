import Applications
import Harness
import Operations

/// Which programs the faults of a run have reached.
struct FaultReach {
  /// The effects that a program notices only through a connection to the fault's target.
  private static let localEffects: [FaultEffect] = [
    .nodeStopped, .linkCut, .connectionBroken, .diskFailed,
  ]

  private var reached: Set<Int> = []
  /// Those that had exited before the first fault.
  private var finished: Set<Int> = []
  /// The connections on which a program has published or consumed.
  private var connections: [(program: Int, node: NodeID)] = []
  /// The running nodes that a fault keeps cut off.
  private var cutOff: [NodeID] = []
  /// Whether there was a fault that is meant to reach every program.
  private var hasNodeFault = false

  mutating func connect(_ program: Int, to node: NodeID) {
    if cutOff.contains(node) { reached.insert(program) }
  }

  mutating func beginWork(of program: Int, on node: NodeID) { connections.append((program, node)) }

  mutating func endWork(of program: Int, on node: NodeID) {
    if let place = connections.firstIndex(where: { $0 == (program, node) }) {
      connections.remove(at: place)
    }
  }

  mutating func reach(_ program: Int) { reached.insert(program) }

  mutating func excuse(finished program: Int) { finished.insert(program) }

  mutating func observe(_ fault: FaultEvent, programs: Int) {
    guard let kind = FaultKind(rawValue: fault.name) else { return }
    if kind.isRestoring, fault.stage == .proved { cutOff = [] }
    // These hit one program, which reports that itself.
    let isOfOneProgram = kind.has(.interruptsProgram) || kind == .crashChannel
    guard fault.stage == .began, !kind.isRestoring, !isOfOneProgram else { return }
    hasNodeFault = true
    guard !fault.nodes.isEmpty, kind.effects.contains(where: Self.localEffects.contains) else {
      return reached.formUnion(0..<programs)
    }
    reached.formUnion(connections.filter { fault.nodes.contains($0.node) }.map(\.program))
    if kind.lasts, !kind.stopsNode { cutOff += fault.nodes }
  }

  /// The finding about a program that no fault has reached; nil if one has.
  func finding(about program: Int) -> (kind: ApplicationFinding.Kind, text: String)? {
    if reached.contains(program) { return nil }
    if finished.contains(program) { return (.untested, "it exited before the first fault") }
    return hasNodeFault
      ? (.untouched, "it had no connection in use to a node that a fault hit")
      : (.untested, "the faults were aimed at other programs")
  }
}

extension TestPlan {
  /// The nodes that the steps name, or expect to be the leader. If there are none, all nodes.
  var targetedNodes: [NodeID] {
    let named = schedule.steps.filter { !$0.fault.kind.isRestoring }
      .flatMap { $0.fault.target?.members ?? [] }
      .compactMap { target -> NodeID? in
        switch target {
        case .node(let node): node
        case .leader: leader
        default: nil
        }
      }
    return named.isEmpty ? nodes : nodes.filter(named.contains)
  }
}
