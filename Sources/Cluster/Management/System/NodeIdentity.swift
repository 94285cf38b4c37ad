import CanonicalJSON
import Environment
import Operations
import Systems

/// Proves that a node's AMQP URI, its management URL and its commands lead to the same node.
///
/// Names prove nothing, because staging and production often share them. So each node gets an
/// exclusive queue with the run ID in its name, which the API and the identify command must show.
struct NodeIdentity: Sendable {
  private static let prefix = "stoat.probe."

  let clients: AttachedSystem
  let commands: NodeCommands
  let queues: ManagedQueues
  private var access: ClusterAccess { commands.access }

  /// Runs the identify commands only if `includesCommands`.
  func check(includesCommands: Bool) async throws(SystemFailure) {
    try await withProbes(on: access.ids[...]) { () async throws(SystemFailure) in
      for node in access.ids { try await checkAddress(of: node) }
      guard includesCommands else { return }
      let results = await atOnce(access.ids) { (node) async throws(SystemFailure) in
        try await checkCommand(of: node)
      }
      for result in results { try result.get() }
    }
  }

  private func probe(of node: NodeID) -> String { "\(Self.prefix)\(node)" }

  /// All probes exist at once, so that a command that lists the whole cluster is noticed.
  private func withProbes(
    on nodes: ArraySlice<NodeID>, _ body: () async throws(SystemFailure) -> Void
  ) async throws(SystemFailure) {
    guard let node = nodes.first else { return try await body() }
    try await clients.withExclusiveQueue(probe(of: node) + queues.suffix, on: node) {
      () async throws(SystemFailure) in
      try await withProbes(on: nodes.dropFirst(), body)
    }
  }

  private func checkAddress(of node: NodeID) async throws(SystemFailure) {
    let resource = ClusterAccess.path("queues", access.virtualHost) + "?disable_stats=true"
    let rows = try await access.get(resource, from: node).rows
    let found = queues.row(of: probe(of: node), in: rows)?["node"]
    if access.id(named: found) == node { return }
    throw SystemFailure(
      .rejected,
      "AMQP URI \(node.rawValue) leads to \(found?.string ?? "another cluster"), not to "
        + "\(queues.nodeName(node)): give each node's own URI, in the order of the faults file"
    )
  }

  private func checkCommand(of node: NodeID) async throws(SystemFailure) {
    guard let output = try await commands.identify(node, keepingLinesWith: Self.prefix) else {
      return
    }
    let listed = access.ids.filter { output.contains(probe(of: $0) + queues.suffix) }
    if listed == [node] { return }
    let subject = "the identify command for \(queues.nodeName(node))"
    if listed.count > 1 {
      throw SystemFailure(
        .rejected,
        "\(subject) lists the queues of several nodes, so it does not tell which one it reaches: "
          + "use rabbitmqctl list_queues --local")
    }
    let evidence =
      listed.first.map { "\(subject) reaches \(queues.nodeName($0))" }
      ?? "\(subject) does not list the queue that Stoat has just declared on that node"
    commands.reportWrongTarget(evidence, of: .identify)
    throw SystemFailure(
      .rejected,
      "\(evidence), so the other commands may reach another cluster or node too: check the ssh "
        + "host or kubectl context, and that it lists the queues of $STOAT_VHOST")
  }
}
