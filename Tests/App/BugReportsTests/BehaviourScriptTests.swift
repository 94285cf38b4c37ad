import Harness
import Operations
import Planning
import Scenarios
import Sessions
import SystemControl
import Testing

@testable import BugReports

/// A bug report about a run with behaviours.
struct BehaviourScriptTests {
  private func plan(_ settings: String) throws -> TestPlan {
    let yaml = "name: a\nsummary: A.\nsteps: []\n"
    let groups = "groups: [{types: [quorum], workload: {name: combined, set: {\(settings)}}}]\n"
    return try ScenarioDraft(yaml: yaml + groups, file: "a.yaml").plan(seed: 1)
  }

  private func script(of plan: TestPlan) throws -> PikaScript {
    try PikaScript(
      "A bug", of: plan, checking: plan.queues, steps: [], symptom: Symptom(.stall, of: .quorum),
      defaults: .suiting(SystemDescription(name: "rabbitmq", version: "4.2.5", settings: [])),
      enablesKhepri: false)
  }

  @Test func theScriptNamesTheBehavioursThatItLacks() throws {
    let plan = try plan("recovers: 10, nack-requeues: 100")
    let script = try script(of: plan)
    let note = try #require(script.behaviourNote)
    #expect(note.contains("basic.recover") && !note.contains("basic.nack"))
    #expect(script.text(controlling: nil).contains(note))
    let steps = WorkloadSteps(plan).sentences.joined()
    #expect(steps.contains("basic.recover") && steps.contains("basic.nack"))
  }

  @Test func aScriptWithAllBehavioursHasNoNote() throws {
    #expect(try script(of: plan("nack-requeues: 100, pollers: 1")).behaviourNote == nil)
  }
}
