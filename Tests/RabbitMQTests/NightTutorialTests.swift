import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.rabbitMQ, .root)) struct NightTutorialTests {
  @Test func theCommandsLeadFromThreeHostsToASignedNight() async throws {
    try await expectProgram("Tests/Programs/ssh_nights.py", ["tutorial"], prints: "ok: tutorial")
  }
}
