import Foundation
import Hosts
import TestSupport
import Testing

/// The steps of docs/tutorials that need no RabbitMQ. `make soak` runs the others.
@Suite struct TutorialStepTests {
  @Test(arguments: [("first-run", 3), ("migration", 1), ("application", 4)])
  func theCommandsPrintWhatThePageShows(name: String, steps: Int) async throws {
    let command = Command(
      ProjectFiles.root + "/scripts/test/tutorials", ["--stoat", StoatProgram.path("stoat"), name],
      environment: ProcessInfo.processInfo.environment)
    let result = try await LocalHost().run(command, timeout: .seconds(600))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.ranges(of: "\(name): ok: ").count == steps)
  }
}
