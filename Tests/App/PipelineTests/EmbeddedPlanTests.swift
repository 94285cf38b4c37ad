import Capabilities
import Harness
import Operations
import Scenarios
import Testing

@testable import Execution
@testable import Planning
@testable import Program

/// Which queue types and settings a run of the embedded broker gets.
@Suite struct EmbeddedPlanTests {
  private let system = SystemSpec(.embedded)

  @Test func mirroredQueuesRunOnlyIfTheScenarioAsks() {
    var mirrored: [String] = []
    for scenario in ScenarioLibrary.all {
      let kinds = ScenarioFile.defaultKinds(
        of: scenario, available: QueueKind.defaults, optIn: system.traits.optInTypes)
      #expect(kinds.contains(.quorum))
      #expect(kinds.contains(.plain) || scenario.hasGeneratedWorkload, "\(scenario.name)")
      if kinds.contains(.mirrored) { mirrored.append(scenario.name) }
    }
    let expected = [
      "split-brain", "late-mirror", "transfer-leader", "mirrors-under-load", "named-mirrors",
      "failovers", "generated",
    ]
    #expect(mirrored == expected)
  }

  @Test func aPolicyThatItImplementsIsAccepted() async throws {
    var plan = PlanOptions().plan()
    plan.queues[0].policy["max-length"] = .integer(5)
    #expect(try await system.resolved().capabilities.refusals(of: plan) == [])
  }

  @Test func whatItLacksIsRefused() async throws {
    let resolved = try await system.resolved()
    let changes: [(part: String, apply: (inout TestPlan) -> Void)] = [
      ("queue-version", { $0.queues[0].policy["queue-version"] = .integer(2) }),
      ("operator policies", { $0.queues[0].operatorPolicy["max-length"] = .integer(5) }),
      ("pause_if_all_down", { $0.cluster.partitionHandling = .pauseIfAllDown }),
    ]
    for change in changes {
      var plan = PlanOptions().plan()
      change.apply(&plan)
      let failure = #expect(throws: CommandFailure.self) { try resolved.requireSupport(of: plan) }
      #expect(failure?.status == ExitStatus.usage)
      let part = change.part
      #expect(failure?.message.contains(part) == true)
    }
  }
}
