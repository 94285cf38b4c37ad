import Hosts
import TestNeeds
import TestSupport
import Testing

/// `--trace` on a version whose replicas diverge.
@Suite(.needs(.rabbitMQ)) struct ReplicaTraceTests {
  @Test func theTracesFindADivergenceAndAgreeWithTheHistory() async throws {
    let version = LocalHost().isDirectory(TestedRabbitMQ.home(of: "3.13.7")) ? "3.13.7" : "4.0.5"
    try await expectProgram(
      "Tests/Programs/replica_traces.py", [version], prints: "ok: the replicas of")
  }
}
