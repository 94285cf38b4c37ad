import TestNeeds
import TestSupport
import Testing

/// Hosts that have only SSH; Tests/Programs/ssh_copies.py has the expectations.
@Suite(.needs(.rabbitMQ, .root), .serialized) struct BareHostsTests {
  @Test(arguments: ["nights", "refusals"])
  func stoatCopiesRabbitMQ(name: String) async throws {
    try await expectProgram("Tests/Programs/ssh_copies.py", [name], prints: "ok: \(name)")
  }
}

@Suite(.needs(.rabbitMQ, .root, gate: .extended)) struct PackageCopyTests {
  @Test func hostsWithoutAPackageGetTheControllers() async throws {
    try await expectProgram("Tests/Programs/ssh_copies.py", ["package"], prints: "ok: package")
  }
}
