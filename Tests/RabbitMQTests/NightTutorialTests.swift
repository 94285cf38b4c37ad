import Hosts
import TestNeeds
import TestSupport
import Testing

private let needsBothVersions = ConditionTrait.enabled(
  if: ["3.13.7", "4.2.5"].allSatisfy { LocalHost().isDirectory(TestedRabbitMQ.home(of: $0)) },
  "needs RabbitMQ 3.13.7 and 4.2.5, which make test-all installs with micromamba")

@Suite(.needs(.rabbitMQ, .root, gate: .extended), needsBothVersions) struct NightTutorialTests {
  @Test func theCommandsLeadFromThreeBareHostsToASignedNight() async throws {
    try await expectProgram("Tests/Programs/ssh_copies.py", ["tutorial"], prints: "ok: tutorial")
  }
}
