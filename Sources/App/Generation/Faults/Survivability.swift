import Harness
import Operations
package import Scenarios

/// The limits of what queues promise to survive. A scenario beyond them could make a correct broker
/// lose messages or stay broken.
package enum Survivability {

  /// The rules that a draft breaks on any system.
  package static func violations(of draft: ScenarioDraft) -> [String] {
    var found: [String] = []
    let removesMembers = draft.steps.contains { $0.fault.kind == .removeMember }
    if removesMembers, smallestQuorumGroup(of: draft) < 3 {
      found.append("remove-member needs quorum queues with at least three members")
    }
    let steps = draft.steps.filter { $0.fault.kind.destroysData }
    guard !steps.isEmpty else { return found }
    if removesMembers { found.append("remove-member and the loss of a node can cost a majority") }
    if draft.kinds != [.quorum] {
      found.append("only quorum queues promise to survive the loss of a node's data")
    }
    guard let victims = namedNodes(of: steps) else {
      return found + ["a step that destroys a node must name it"]
    }
    if victims.contains(NodeID(1)) {
      found.append("n1 must survive, because it may have a queue's only clients")
    }
    if victims.count * 2 >= smallestQuorumGroup(of: draft) {
      found.append("a majority of each quorum queue's members must keep their data")
    }
    if victims.count > 1, steps.contains(where: { $0.fault.kind.erasesData }) {
      found.append("a second node may be destroyed before the first has its data back")
    }
    return found
  }

  /// The rules that a draft breaks on this system.
  package static func violations(of draft: ScenarioDraft, on target: GenerationTarget) -> [String] {
    var found = violations(of: draft)
    for step in draft.steps where needsQuietCluster(step.fault.kind, on: target) {
      let others = draft.steps.filter { $0.id != step.id && $0.fault != .start(.sameAs(step.id)) }
      if others.contains(where: { $0.trigger.latest + draft.netTick * 2 > step.trigger.latest }) {
        found.append("step \(step.id) must follow all other faults by two net ticks")
      }
    }
    let restart = OperatorRestart(for: draft, on: target)
    if restart.isNeeded(after: draft.steps), !restart.ends(draft.steps) {
      found.append("Mnesia stays partitioned unless one node is cut off and finally restarted")
    }
    return found
  }

  /// A RabbitMQ node that was erased has forgotten its votes and entries, so its peers must have
  /// them all. Replacing a node needs a working cluster on any system.
  static func needsQuietCluster(_ kind: FaultKind, on target: GenerationTarget) -> Bool {
    kind == .replaceNode || (kind.destroysData && !target.isSimulated)
  }

  /// The distinct nodes that steps target; nil if the target of one depends on the run.
  static func namedNodes(of steps: [FaultStep]) -> [NodeID]? {
    var nodes: [NodeID] = []
    for target in steps.flatMap({ $0.fault.target?.members ?? [] }) {
      guard case .node(let node) = target else { return nil }
      if !nodes.contains(node) { nodes.append(node) }
    }
    return nodes
  }

  static func smallestQuorumGroup(of draft: ScenarioDraft) -> Int {
    let sizes = draft.groups.filter { $0.kinds.contains(.quorum) }.map(\.groupSize)
    return sizes.filter { $0 > 0 }.reduce(draft.nodes) { min($0, $1) }
  }
}
