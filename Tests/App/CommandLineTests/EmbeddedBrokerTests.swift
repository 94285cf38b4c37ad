import Hosts
import TestSupport
import Testing

/// Our own broker is judged like any other; scripts/soak/broker does it with all scenarios.
@Suite struct EmbeddedBrokerTests {
  @Test func `four scenarios are valid, side by side`() async throws {
    let scratch = try ScratchDirectory()
    try await withThrowingTaskGroup(of: (String, CommandResult).self) { group in
      for (scenario, nodes) in [
        ("kill-leader", 5), ("kill-all", 3), ("pause-leader", 3), ("one-way", 3),
      ] {
        group.addTask {
          let result = try await StoatProgram.run(
            [
              "compare", "--system", "embedded", "--no-control", "--schedule", scenario,
              "--nodes", "\(nodes)", "--net-tick", "2s", "--runs-directory", scratch.file(scenario),
              "--quiet",
            ], timeout: .seconds(300))
          return (scenario, result)
        }
      }
      for try await (scenario, result) in group {
        #expect(result.succeeded, "\(scenario): \(result.output)\(result.errors)")
      }
    }
  }
}
