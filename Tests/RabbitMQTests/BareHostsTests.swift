import TestNeeds
import TestSupport
import Testing

/// Hosts that have only SSH; Tests/Programs/ssh_copies.py has the expectations.
@Suite(.needs(.rabbitMQ, .root), .serialized) struct BareHostsTests {
  @Test(arguments: ["nights", "refusals", "package"])
  func stoatCopiesRabbitMQ(name: String) async throws {
    try await expectProgram("Tests/Programs/ssh_copies.py", [name], prints: "ok: \(name)")
  }
}
