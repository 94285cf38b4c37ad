import Planning
import Harness
import Operations
import Scenarios
import Testing
import YAMLDocuments

@Suite struct LivenessPlanTests {
  private func options(requiring list: String) throws -> PlanOptions {
    let yaml = """
      name: mine
      summary: A node is isolated.
      require: [\(list)]
      steps:
        - {at: 1s, fault: isolate, target: n1}
        - {after: 5s, fault: heal}
      """
    return try PlanOptions(Scenario(yaml: yaml, file: "mine.yaml"))
  }

  @Test func aScenarioRequiresGuaranteesOfTheRunButNotOfItsControl() throws {
    let chosen = try options(requiring: "cluster-recovers, quorum:progress")
    let plan = chosen.plan()
    #expect(plan.queues.allSatisfy { $0.required.contains(.clusterRecovers) })
    #expect(plan.queues.filter { $0.required.contains(.progress) }.map(\.kind) == [.quorum])
    #expect(plan.loadExtension > LivenessPlan(plan).progressDeadline)
    let control = chosen.controlPlan()
    #expect(control.loadExtension == .zero)
    #expect(control.queues.allSatisfy { !$0.required.contains(.clusterRecovers) })
  }

  @Test func aDrainWaitsForRetriesOnlyIfADeadLetterQueueRejects() throws {
    var plan = try options(requiring: "progress").plan()
    plan.queues[1].options.deadLetters = plan.queues[0].id
    plan.queues[1].options.deadLettersSurely = true
    plan.queues[0].options.arguments["x-max-length"] = .integer(38)
    #expect(LivenessPlan(plan).deadLetterRetryDeadline == .zero)
    plan.queues[0].options.arguments["x-overflow"] = .string("reject-publish")
    #expect(LivenessPlan(plan).deadLetterRetryDeadline == .seconds(33))
    plan.queues[1].options.deadLettersSurely = false
    #expect(LivenessPlan(plan).deadLetterRetryDeadline == .zero)
  }

  @Test(arguments: ["progres", "steam:progress"]) func anUnknownNameIsRefused(name: String) {
    #expect(throws: DocumentError.self) { try options(requiring: name) }
  }

  @Test func claimsLeaveTheRequirementsAndTheIdentityOfACellAlone() throws {
    var chosen = try PlanOptions(try #require(ScenarioLibrary.named("kill-leader")))
    let plain = RunSpec(chosen, withControl: false, system: SystemSpec(.simulated))
    chosen.claimsLiveness = true
    let claiming = RunSpec(chosen, withControl: false, system: SystemSpec(.simulated))
    #expect(!plain.plan.checksProgress && claiming.plan.checksProgress)
    #expect(claiming.plan.queues.map(\.required) == plain.plan.queues.map(\.required))
    #expect(claiming.seedlessDigest == plain.seedlessDigest)
  }
}
