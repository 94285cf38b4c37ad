package import Environment
import Harness
package import Operations
import SystemControl

extension ScriptedSystem: PeerResets {
  /// Resets one connection to each peer.
  package func resetPeers(of nodes: [NodeID], among peers: [NodeID]) async throws(SystemFailure) {
    try act("resetPeers") { cluster in
      for node in nodes { cluster.peerResets[node, default: 0] += peers.count { $0 != node } }
    }
  }

  /// How many connections to peers were reset.
  package func peerResets(of node: NodeID) async throws(SystemFailure) -> Int {
    cluster.peerResets[node] ?? 0
  }
}
