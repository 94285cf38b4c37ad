import TestNeeds
import Testing

@Suite(.needs(.rabbitMQ)) struct LogLimitTests {
  /// Without the limit, the program prints several megabytes.
  @Test func aHugeCrashKeepsItsReasonAndItsQueue() async throws {
    let output = try await ErlangProgram.run("huge_crash", [], with: ["stoat_log"])
    #expect(output.utf8.count < 500_000)
    for part in ["{badmatch,[7]}", "huge_crash:handle_cast/2", "its-queue", "last_argument"] {
      #expect(output.contains(part), "\(part)")
    }
  }
}
