import Environment
import Harness
import Operations

/// Verifies what a fault did to processes, by comparing them with those from before it.
struct ProcessProbe: Sendable {
  let processes: any ProcessFaults
  let before: [NodeIncarnation?]
  private let nodes: [NodeID]
  private let context: FaultContext

  init(_ nodes: [NodeID], _ processes: any ProcessFaults, _ context: FaultContext)
    async throws(SystemFailure)
  {
    var found: [NodeIncarnation?] = []
    for node in nodes { found.append(try await processes.incarnation(of: node)) }
    before = found
    self.nodes = nodes
    self.processes = processes
    self.context = context
  }

  /// Whether the nodes are dead now. A failed query is no sign of that.
  func lookForDeath() async -> Sighting {
    await context.repeatUntilEvidence { () async throws(SystemFailure) in
      var isProved = true
      var seen: [String] = []
      var evidence = FaultEvidence()
      for (node, before) in zip(nodes, before) {
        let now = try await processes.incarnation(of: node)
        let serves = await processes.acceptsClients(node)
        evidence.add(node, before, now, serves)
        isProved = isProved && before != nil && now == nil && !serves
        seen.append(
          "\(node): \(Self.text(before)) before, \(Self.text(now)) after, client port "
            + (serves ? "open" : "closed"))
      }
      return Sighting(isProved, seen.joined(separator: "; "), evidence)
    }
  }

  /// Whether the nodes are dead and all their links are silent.
  func lookForSilentDeath(_ hosts: any HostFaults) async -> Sighting {
    var seen = await lookForDeath()
    var silent: [NodeID] = []
    for node in nodes {
      let isSilent = try? await hosts.isSilent(node)
      if isSilent == true { silent.append(node) }
      if let isSilent {
        seen.evidence?.figures.append(FaultFigure(.silent, isSilent ? 1 : 0, of: node))
      }
    }
    seen.isProved = seen.isProved && silent == nodes
    seen.words += "; silent on every link: \(silent)"
    return seen
  }

  /// Whether the nodes run and serve clients; with `isNew`, as other processes than before.
  func lookForLife(isNew: Bool, refusing: [NodeID] = []) async -> Sighting {
    var isProved = true
    var seen: [String] = []
    var evidence = FaultEvidence()
    for (node, before) in zip(nodes, before) {
      let now = try? await processes.incarnation(of: node)
      let serves = await processes.acceptsClients(node)
      evidence.add(node, before, now, serves)
      if refusing.contains(node) {
        seen.append("\(node) does not boot from its corrupted files")
        continue
      }
      isProved = isProved && now != nil && (!isNew || now != before) && serves
      let replaced = before.map { now == before ? ", as before" : " after \($0)" } ?? ""
      seen.append(
        "\(node): \(Self.text(now))\(replaced), client port \(serves ? "open" : "closed")")
    }
    return Sighting(isProved, seen.joined(separator: "; "), evidence)
  }

  private static func text(_ incarnation: NodeIncarnation?) -> String {
    incarnation?.description ?? "no process"
  }
}

extension FaultEvidence {
  /// Adds what was seen of a node's process.
  fileprivate mutating func add(
    _ node: NodeID, _ before: NodeIncarnation?, _ now: NodeIncarnation?, _ serves: Bool
  ) {
    incarnations.append(
      IncarnationChange(node: node, before: before?.description, after: now?.description))
    figures.append(FaultFigure(.portOpen, serves ? 1 : 0, of: node))
  }
}
