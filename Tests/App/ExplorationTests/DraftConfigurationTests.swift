import Harness
import Planning
import Scenarios
import TestSupport
import Testing

/// What shrinking starts from keeps the whole configuration and every trigger of a stored plan.
@Suite struct DraftConfigurationTests {
  @Test func oneLineOfErlangTermsIsNotTakenForAPath() throws {
    let terms = #"[{rabbit, [{default_pass, <<"secret">>}, {channel_max, 9}]}]."#
    let draft = try ScenarioDraft(
      yaml: "name: a\nsummary: A.\nsteps: []\nadvanced-config: '\(terms)'", file: "a.yaml")
    #expect(draft.advancedConfig.map(\.key) == ["channel_max"] && !draft.yaml.contains("secret"))
  }

  @Test func aStoredPlanSurvivesItsScenarioFile() throws {
    let scratch = try ScratchDirectory()
    _ = try scratch.write("plan.json", ProjectFiles.text("Tests/Fixtures/operations-1/plan.json"))
    let stored = try PlanFile.read(scratch.path)
    let texts = [
      ScenarioDraft(plan: stored).yaml,
      try ProjectFiles.text("Tests/Fixtures/operations-1/scenario.yaml"),
    ]
    for draft in try texts.map({ try ScenarioDraft(yaml: $0, file: "a.yaml") }) {
      let plan = try draft.plan(seed: 1)
      #expect(plan.cluster.configuration.advanced.map(\.term) == ["64"])
      #expect(plan.queues.map { $0.operatorPolicy["max-length"]?.integer } == [5_000, 5_000])
      #expect(plan.schedule.steps.map(\.trigger.occasion?.operation) == BrokerOperation.allCases)
    }
  }
}
