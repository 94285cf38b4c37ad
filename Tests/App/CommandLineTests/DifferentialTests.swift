import CanonicalJSON
import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Stoat's verdicts on generated programs, against the bugs planted in them.
@Suite(.needs(.processes, gate: .applications)) struct DifferentialTests {
  @Test func noBrokenProgramPassesAndNoCorrectOneFails() async throws {
    let scratch = try ScratchDirectory()
    let result = try await LocalHost().run(
      Command(
        ProjectFiles.root + "/Tests/Programs/differential.py",
        [StoatProgram.path("stoat"), "1", "8", "4", "--system", "embedded"],
        environment: ["PATH": "/usr/bin:/bin", "HOME": scratch.path, "TMPDIR": scratch.path]),
      timeout: .seconds(1_200))
    #expect(result.succeeded, "\(result.output)\(result.errors)")
  }
}
