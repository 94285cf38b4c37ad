import CanonicalJSON
import Environment
import Harness
import Operations

/// Reads the target of a step: one target, or a list of them.
struct TargetReader {
  let reader: JSONReader
  let nodes: Int
  let earlier: [ScenarioStep]
  /// Whose leader is meant by `leader` alone.
  let aim: QueueKind

  /// The target, if it suits a fault of this kind.
  func read(for kind: FaultKind) throws(JSONError) -> FaultTarget {
    var members: [FaultTarget] = []
    for item in try items() {
      let member = try single(item)
      guard !members.contains(member) else { throw item.mismatch(expected: "each target once") }
      members.append(member)
    }
    guard let first = members.first else { throw reader.mismatch(expected: "at least one target") }
    let meant = try followingSteps(members)
    let named = meant.compactMap(\.namedNode).count
    if kind.form.aim == .part, meant.contains(.all) || named >= max(2, nodes) {
      throw reader.mismatch(expected: "a subset of the nodes: \(kind.rawValue) needs two sides")
    }
    let groups: [FaultTarget] = [.minority, .half, .all]
    if kind.form.aim == .one, meant.count > 1 || meant.contains(where: { groups.contains($0) }) {
      throw reader.mismatch(expected: "one node for \(kind.rawValue)")
    }
    if kind.form.aim == .pair,
      members.count != 2 || meant.count != 2 || meant.contains(where: { groups.contains($0) })
    {
      throw reader.mismatch(expected: "two nodes for \(kind.rawValue), such as [n1, n2]")
    }
    return members.count == 1 ? first : .list(members)
  }

  /// The elements of `[n1, n2]`, or of `n1, n2` without brackets.
  private func items() throws(JSONError) -> [JSONReader] {
    if case .array = reader.value { return try reader.array() }
    return try reader.string().fields(separatedBy: ",", omittingEmpty: false).map {
      JSONReader(.string($0), path: reader.path)
    }
  }

  private func single(_ item: JSONReader) throws(JSONError) -> FaultTarget {
    let text = try item.string()
    guard let target = FaultTarget(text, aim: aim) else {
      throw item.mismatch(
        expected: FaultTarget.choices(nodes: nodes)
          + NearestName.suggestion(for: text, among: FaultTarget.examples()))
    }
    if let node = target.namedNode, node.rawValue > nodes {
      throw item.mismatch(expected: "n1 to n\(nodes)")
    }
    return target
  }

  /// The distinct targets that remain when every reference to an earlier step is followed.
  private func followingSteps(_ targets: [FaultTarget]) throws(JSONError) -> [FaultTarget] {
    var pending = targets
    var visited: [FaultTarget] = []
    var meant: [FaultTarget] = []
    while let target = pending.popLast() {
      guard !visited.contains(target) else { continue }
      visited.append(target)
      guard case .sameAs(let step) = target else {
        meant.append(target)
        continue
      }
      guard let next = try reader.earlierStep(step, among: earlier).fault.target else {
        throw reader.mismatch(expected: "a step with a target; step \(step) has none")
      }
      pending += next.members
    }
    return meant
  }
}

extension FaultTarget {
  /// The node, if the target names one.
  var namedNode: NodeID? {
    guard case .node(let node) = self else { return nil }
    return node
  }
}
