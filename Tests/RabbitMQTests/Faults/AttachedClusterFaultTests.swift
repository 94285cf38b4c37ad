import TestNeeds
import Testing

/// `--faults` on a cluster of three nodes that Stoat did not start.
@Suite(.needs(.rabbitMQ, .root, gate: .attached)) struct AttachedClusterFaultTests {
  @Test func faultsAreInjectedAndUndone() async throws {
    try await expectProgram(
      "Tests/Programs/attached_faults.py", ["short"], prints: "ok: heal_partition")
  }
}

/// The guards of `--faults`, on one node.
@Suite(.needs(.rabbitMQ, gate: .attached)) struct AttachedGuardTests {
  @Test func faultsReachOnlyTheConfirmedCluster() async throws {
    try await expectProgram(
      "Tests/Programs/attached_guards.py", ["system", "short"], prints: "ok: clean_shutdown")
  }
}
