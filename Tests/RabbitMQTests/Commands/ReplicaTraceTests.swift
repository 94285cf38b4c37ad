import Hosts
import TestNeeds
import TestSupport
import Testing

/// `--trace` on a version whose replicas diverge.
@Suite(.needs(.rabbitMQ)) struct ReplicaTraceTests {
  @Test(
    .enabled(
      if: LocalHost().isDirectory(TestedRabbitMQ.home(of: "3.13.7")),
      "needs RabbitMQ 3.13.7, which make test-all installs with micromamba"))
  func theTracesFindADivergenceAndAgreeWithTheHistory() async throws {
    try await expectProgram(
      "Tests/Programs/replica_traces.py", ["3.13.7"], prints: "ok: the replicas of")
  }
}
