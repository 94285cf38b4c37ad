import Environment
import Harness
import Operations
import Scenarios
import TestNeeds
import Testing
import VirtualWorld

@testable import Planning
@testable import Judging

/// Every scenario of the library, on a scripted cluster in virtual time: each puts the quorum queue
/// to the test, so that nobody can call it "not exercised", and a good one passes.
@Suite struct LibraryRunTests {
  /// Where the scripted cluster is no RabbitMQ, so that its mirrored queue fares otherwise than the
  /// scenario expects.
  private static let unmodelled = [
    "pause-leader": "nobody gives up a node that stands still, so that no second master is made",
    "reconnect-minority": "a node that pauses confirms nothing, whoever has connected when",
    "kill-all": "a mirrored queue has no disk: what all nodes had is gone with them",
    "bridge-5": "a node that learns of the others through a third one does not drop that one",
  ]

  /// The scripted cluster has no bindings, deletes or cancels; the simulator runs these.
  static let simulated = ["fan-out", "queue-churn", "consumer-churn"]

  @Test(
    .needs(.time), arguments: ScenarioLibrary.general.map(\.name).filter { !simulated.contains($0) }
  )
  func theQuorumQueueIsValid(name: String) throws {
    let scenario = try #require(ScenarioLibrary.named(name))
    let plan = try PlanOptions(scenario).plan()
    let outcome = try VirtualRun(plan).run()
    #expect(outcome.failure == nil && outcome.warnings == [])
    let judged = try HistoryJudge.judge(outcome.history, plan: plan)
    let run = RunResult(judged, identity: .virtual(plan), reproduce: "")
    #expect(run.doubts == [])
    #expect(run.faultCourses.count == scenario.steps.count)
    for course in run.faultCourses {
      #expect(course.isProved, "\(course.step.name): \(course.last?.event.detail ?? "never")")
    }
    for queue in run.queues(of: .quorum) {
      #expect(
        queue.verdict == .valid, "\(queue.findings.map { "\($0.guarantee) \($0.judgement)" })")
      for traffic in run.judgement.traffic {
        #expect(traffic.shortcoming(for: queue.description.id) == nil)
      }
    }
    let expected = try #require(scenario.expectation)
    for outcome in try Expectation(parsing: expected).outcomes(for: CompareResult(run: run)) {
      let isModelled = outcome.term.hasPrefix("quorum") || Self.unmodelled[scenario.name] == nil
      #expect(outcome.isMet == isModelled, "\(outcome.line)")
    }
  }

  /// What the library says of RabbitMQ claims a valid quorum queue each time.
  @Test func everyScenarioExpectsIt() throws {
    for scenario in ScenarioLibrary.general {
      let terms = try Expectation(parsing: #require(scenario.expectation)).terms.map(\.text)
      #expect(terms.contains("quorum:valid") || terms.contains("run:valid"), "\(scenario.name)")
    }
    #expect(Set(Self.unmodelled.keys).isSubset(of: ScenarioLibrary.general.map(\.name)))
  }
}

extension RunIdentity {
  fileprivate static func virtual(_ plan: TestPlan) -> RunIdentity {
    RunIdentity(
      name: plan.name, seed: plan.seed, systemName: "scripted", systemVersion: "1", directory: "",
      planDigest: "", startedAtUnixNanoseconds: 0, duration: plan.load)
  }
}
