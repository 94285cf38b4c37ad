import Execution
import Hosts
import Systems
import TestNeeds
import TestSupport
import Testing

/// Our own broker is judged like any other; scripts/soak/broker does it with all scenarios.
@Suite(.needs(.processes, gate: .extended)) struct EmbeddedBrokerTests {
  /// The faults of the library scenarios with these names, shortened to fit a net-tick of 2 s.
  private static let scenarios: [(name: String, nodes: Int, steps: [String])] = [
    (
      "kill-leader", 5,
      ["at: 3s, fault: kill, target: leader", "after: 3s, fault: start, target: step 0"]
    ),
    ("kill-all", 3, ["at: 3s, fault: kill, target: all", "after: 3s, fault: start, target: all"]),
    (
      "pause-leader", 3,
      [
        "at: 3s, fault: pause, target: leader", "after: 6s, fault: resume, target: step 0",
        "after: 2s, fault: kill, target: step 0", "after: 2s, fault: start, target: step 0",
      ]
    ),
    (
      "one-way", 3,
      [
        "at: 3s, fault: one-way, target: leader", "after: 6s, fault: heal",
        "after: 3s, fault: kill, target: step 0", "after: 2s, fault: start, target: step 0",
      ]
    ),
  ]

  @Test func `four scenarios are valid, side by side`() async throws {
    let scratch = try ScratchDirectory()
    try await withThrowingTaskGroup(of: (String, CommandResult).self) { group in
      for (scenario, nodes, steps) in Self.scenarios {
        let head = "name: short-\(scenario)\nsummary: A short form.\ntail: 4s\nsteps:\n"
        let schedule = try scratch.write(
          "\(scenario).yaml", head + steps.map { "  - {\($0)}\n" }.joined())
        group.addTask {
          let result = try await StoatProgram.run(
            [
              "compare", "--system", "embedded", "--no-control", "--schedule", schedule,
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

  @Test func `the command offered without RabbitMQ is the demo`() throws {
    let makefile = try ProjectFiles.text("Makefile").replacing("$(QUICK_STOAT)", with: "stoat")
    let lines = makefile.replacing("$(SEED)", with: "1").split(separator: "\n").map { String($0) }
    #expect(lines.contains("\t" + RabbitMQInstallation.embeddedDemo))
  }
}
