import Broker
package import Environment
package import Harness
package import Operations
package import SystemControl

extension SimulatedSystem: ProcessFaults, HostFaults {
  /// Kills the node's process.
  package func kill(_ node: NodeID) async throws(SystemFailure) { cluster.kill(node) }

  /// Asks the node to end, and kills it if it takes too long.
  package func shutDown(_ node: NodeID) async throws(SystemFailure) {
    if cluster.host(node).accepts {
      _ = try? await ask(.shutDown, of: node, within: .seconds(10))
    }
    cluster.kill(node)
  }

  /// Makes the process stand still.
  package func suspend(_ node: NodeID) async throws(SystemFailure) {
    cluster.host(node).suspend()
  }

  /// Lets the process go on.
  package func resume(_ node: NodeID) async throws(SystemFailure) {
    cluster.host(node).resume()
  }

  /// Starts a process.
  package func launch(_ node: NodeID) async throws(SystemFailure) {
    if cluster.host(node).isUp {
      throw SystemFailure(.failed, "\(node) cannot be started: it runs already")
    }
    cluster.launch(node)
  }

  /// Waits until the node serves clients.
  package func awaitBoot(
    _ node: NodeID, onRetry: @Sendable (String) -> Void
  ) async throws(SystemFailure) {
    let deadline = executor.now + settings.bootDeadline
    while !cluster.host(node).serves {
      if !cluster.host(node).isUp, cluster.host(node).hasIOError {
        throw SystemFailure(.failed, "\(node) exited during its boot: I/O error")
      }
      if executor.now >= deadline || Task.isCancelled {
        throw SystemFailure(.timedOut, "\(node) did not boot")
      }
      await pause(.milliseconds(50))
    }
  }

  /// Which life of the node this is.
  package func incarnation(of node: NodeID) async throws(SystemFailure) -> NodeIncarnation? {
    let host = cluster.host(node)
    return host.isUp ? NodeIncarnation("life \(host.lives)") : nil
  }

  /// Whether the process stands still.
  package func isSuspended(_ node: NodeID) async -> Bool? {
    let host = cluster.host(node)
    return host.isUp ? host.isSuspended : nil
  }

  /// Whether the node's system accepts connections for it.
  package func acceptsClients(_ node: NodeID) async -> Bool { cluster.host(node).accepts }

  /// Takes the host off the network and its power away.
  package func killHost(_ node: NodeID) async throws(SystemFailure) { cluster.killHost(node) }

  /// Whether the host is off the network.
  package func isSilent(_ node: NodeID) async throws(SystemFailure) -> Bool {
    cluster.network.isSilent(node)
  }
}

extension SimulatedSystem: LinkFaults {
  /// Cuts these ways.
  package func cut(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    cluster.network.cut(ways, onlyStream: onlyStream)
    record(ways) { .cut(to: $0) }
  }

  /// Makes these ways worse.
  package func shape(_ ways: [LinkWay], _ conditions: LinkConditions) async throws(SystemFailure) {
    cluster.network.shape(ways, conditions)
  }

  /// Ends cuts.
  package func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    cluster.network.open(ways)
    record(ways) { .opened(to: $0) }
  }

  private func record(_ ways: [LinkWay], as kind: (NodeID) -> FailureLog.Kind) {
    for way in ways {
      guard case .node(let from) = way.from, case .node(let to) = way.to else { continue }
      cluster.mirrors?.failures.record(kind(to), on: from, at: executor.now)
    }
  }

  /// Ends conditions.
  package func smooth(_ ways: [LinkWay]) async throws(SystemFailure) {
    cluster.network.shape(ways, nil)
  }

  /// Resets client connections.
  package func resetClients(of nodes: [NodeID]) async throws(SystemFailure) {
    for node in nodes { cluster.resetClients(of: node) }
  }

  /// What these ways do now.
  package func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    var probe = cluster.network.probe(ways)
    probe.connections = ways.reduce(0) { $0 + cluster.connections(on: $1) }
    return probe
  }

  /// How many client connections were reset so far.
  package func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    nodes.reduce(0) { $0 + cluster.resets[Int($1.rawValue)] }
  }
}

extension SimulatedSystem: PeerResets {
  /// Resets the connections of these nodes to their peers.
  package func resetPeers(of targets: [NodeID], among peers: [NodeID]) async throws(SystemFailure) {
    for node in targets {
      for peer in peers where peer != node {
        guard cluster.resetConnection(between: node, and: peer) else { continue }
        // For the attribution of losses, a reset is a partition of no length.
        let way = LinkWay(from: .node(node), to: .node(peer))
        record([way, way.reversed]) { .cut(to: $0) }
        record([way, way.reversed]) { .opened(to: $0) }
      }
    }
  }

  /// How many of the node's connections to its peers were reset so far.
  package func peerResets(of node: NodeID) async throws(SystemFailure) -> Int {
    cluster.peerResets[node] ?? 0
  }
}
