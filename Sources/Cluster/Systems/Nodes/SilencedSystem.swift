package import Environment
import Harness
package import Operations
import Relays
import Locks
package import SystemControl

/// A supervised system whose relays can take a node off the network in the moment of its death.
package protocol SilencedSystem: SupervisedSystem, RelayedSystem, HostFaults {
  /// The nodes that are off the network.
  var silenced: SilencedNodes { get }
}

/// The nodes whose hosts are taken off the network.
package final class SilencedNodes: Sendable {
  private let nodes = Lock<Set<NodeID>>([])

  /// None.
  package init() {}

  func insert(_ node: NodeID) { nodes.withLock { _ = $0.insert(node) } }

  /// Whether the node was among them; it is not any more.
  func remove(_ node: NodeID) -> Bool { nodes.withLock { $0.remove(node) != nil } }
}

extension SilencedSystem {
  /// Silences the node, then kills it.
  package func killHost(_ node: NodeID) async throws(SystemFailure) {
    try await relays.change(around: node.description) { (relay) async throws(RelayError) in
      try await relay.silence(node.description)
    }
    silenced.insert(node)
    try await streamLinks?.setSilent(node, true)
    try await kill(node)
  }

  /// Whether all ways from and to the node stall.
  package func isSilent(_ node: NodeID) async throws(SystemFailure) -> Bool {
    let others: [LinkEnd] = nodes.filter { $0 != node }.map { .node($0) } + [.clients(node)]
    let ways = others.map { LinkWay(from: $0, to: .node(node)) }
    let probe = try await probe(ways + ways.map(\.reversed))
    return probe.stalled == probe.ways
  }

  /// Starts a node that does not run, and ends its silence before.
  package func launch(_ node: NodeID) async throws(SystemFailure) {
    try await processes.launch(node) { () async throws(SystemFailure) in
      try await endSilence(of: node)
    }
  }

  /// Puts the node back on the network, if it was taken off.
  func endSilence(of node: NodeID) async throws(SystemFailure) {
    guard silenced.remove(node) else { return }
    do throws(SystemFailure) {
      try await streamLinks?.setSilent(node, false)
      try await relays.change(around: node.description) { (relay) async throws(RelayError) in
        try await relay.revive(node.description)
      }
    } catch {
      // The next launch tries again.
      silenced.insert(node)
      throw error
    }
  }
}
