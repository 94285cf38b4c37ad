import TestNeeds
import TestSupport
import Testing

/// Failpoints, saved states and the disk check, each on one node.
@Suite(.needs(.rabbitMQ, gate: .extended), .serialized) struct FailpointTests {
  @Test(arguments: ["actions", "late-reply", "disk", "table"])
  func itAgreesWithWhatTheTestSeesItself(name: String) async throws {
    try await expectProgram("Tests/Programs/inside_nodes.py", [name], prints: "ok: " + name)
  }
}
