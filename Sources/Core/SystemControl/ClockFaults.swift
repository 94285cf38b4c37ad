package import Environment
package import Harness
package import Operations

/// A system whose nodes have wall clocks of their own.
package protocol ClockFaults: ProcessFaults {
  /// Replaces the skew of the node's clock, which outlasts restarts. Calls must not overlap.
  func setClock(of node: NodeID, to skew: ClockSkew) async throws(SystemFailure)

  /// Evidence from the running node: by how much its wall clock is ahead.
  func clockOffset(of node: NodeID) async throws(SystemFailure) -> Duration
}
