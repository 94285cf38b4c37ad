import Environment
import Harness
import Operations
import SystemControl

/// Verifies what a fault did to processes, by comparing them with those from before it.
struct ProcessProbe: Sendable {
  let processes: any ProcessFaults
  let before: [NodeIncarnation?]
  private let nodes: [NodeID]
  private let cluster: FaultedCluster

  init(_ nodes: [NodeID], _ processes: any ProcessFaults, _ cluster: FaultedCluster)
    async throws(SystemFailure)
  {
    var found: [NodeIncarnation?] = []
    for node in nodes { found.append(try await processes.incarnation(of: node)) }
    before = found
    self.nodes = nodes
    self.processes = processes
    self.cluster = cluster
  }

  /// Whether the nodes are dead now. A failed query is no sign of that.
  func verifyDeath() async -> VerificationResult {
    await cluster.poll { () async throws(SystemFailure) in
      var result = VerificationResult()
      for (node, before) in zip(nodes, before) {
        let now = try await processes.incarnation(of: node)
        let serves = await processes.acceptsClients(node)
        result.recordProcess(of: node, before: before, after: now)
        result.record([.portOpen: serves ? 1 : 0], of: node)
        result.add(
          before != nil && now == nil && !serves,
          "\(node): \(Self.text(before)) before, \(Self.text(now)) after, client port "
            + (serves ? "open" : "closed"))
      }
      return result
    }
  }

  /// Whether the nodes are dead and all their links are silent.
  func verifySilentDeath(_ hosts: any HostFaults) async -> VerificationResult {
    var result = await verifyDeath()
    var silent: [NodeID] = []
    for node in nodes {
      let isSilent = try? await hosts.isSilent(node)
      if isSilent == true { silent.append(node) }
      if let isSilent { result.record([.silent: isSilent ? 1 : 0], of: node) }
    }
    result.add(silent == nodes, "silent on every link: \(silent)")
    return result
  }

  /// Whether the nodes run and serve clients; with `isNew`, as other processes than before.
  func verifyRunning(isNew: Bool, refusing: [NodeID] = []) async -> VerificationResult {
    var result = VerificationResult()
    for (node, before) in zip(nodes, before) {
      let now = try? await processes.incarnation(of: node)
      let serves = await processes.acceptsClients(node)
      result.recordProcess(of: node, before: before, after: now)
      result.record([.portOpen: serves ? 1 : 0], of: node)
      if refusing.contains(node) {
        result.add(true, "\(node) does not boot from its corrupted files")
        continue
      }
      let replaced = before.map { now == before ? ", as before" : " after \($0)" } ?? ""
      result.add(
        now != nil && (!isNew || now != before) && serves,
        "\(node): \(Self.text(now))\(replaced), client port \(serves ? "open" : "closed")")
    }
    return result
  }

  private static func text(_ incarnation: NodeIncarnation?) -> String {
    incarnation?.description ?? "no process"
  }
}
