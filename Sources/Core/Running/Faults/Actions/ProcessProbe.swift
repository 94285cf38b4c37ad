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
      var seen = Sighting()
      for (node, before) in zip(nodes, before) {
        let now = try await processes.incarnation(of: node)
        let serves = await processes.acceptsClients(node)
        seen.recordProcess(of: node, before: before, after: now)
        seen.record([.portOpen: serves ? 1 : 0], of: node)
        seen.add(
          before != nil && now == nil && !serves,
          "\(node): \(Self.text(before)) before, \(Self.text(now)) after, client port "
            + (serves ? "open" : "closed"))
      }
      return seen
    }
  }

  /// Whether the nodes are dead and all their links are silent.
  func lookForSilentDeath(_ hosts: any HostFaults) async -> Sighting {
    var seen = await lookForDeath()
    var silent: [NodeID] = []
    for node in nodes {
      let isSilent = try? await hosts.isSilent(node)
      if isSilent == true { silent.append(node) }
      if let isSilent { seen.record([.silent: isSilent ? 1 : 0], of: node) }
    }
    seen.add(silent == nodes, "silent on every link: \(silent)")
    return seen
  }

  /// Whether the nodes run and serve clients; with `isNew`, as other processes than before.
  func lookForLife(isNew: Bool, refusing: [NodeID] = []) async -> Sighting {
    var seen = Sighting()
    for (node, before) in zip(nodes, before) {
      let now = try? await processes.incarnation(of: node)
      let serves = await processes.acceptsClients(node)
      seen.recordProcess(of: node, before: before, after: now)
      seen.record([.portOpen: serves ? 1 : 0], of: node)
      if refusing.contains(node) {
        seen.add(true, "\(node) does not boot from its corrupted files")
        continue
      }
      let replaced = before.map { now == before ? ", as before" : " after \($0)" } ?? ""
      seen.add(
        now != nil && (!isNew || now != before) && serves,
        "\(node): \(Self.text(now))\(replaced), client port \(serves ? "open" : "closed")")
    }
    return seen
  }

  private static func text(_ incarnation: NodeIncarnation?) -> String {
    incarnation?.description ?? "no process"
  }
}
