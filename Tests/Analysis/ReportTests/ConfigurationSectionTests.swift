import Harness
@testable import Judging
@testable import Stories
import Testing

@testable import Report

@Suite struct ConfigurationSectionTests {
  @Test func reportsShowWhatRanAndWhatWasLeftOutAsText() throws {
    var plan = TestPlan.demanding([], of: Story.header)
    plan.traffic.acknowledgesAutomatically = true
    plan.cluster.configuration.omitted = [
      OmittedSetting(.conf, key: "<b>ssl", reason: "no TLS"),
      OmittedSetting(.advanced, key: "ssl", reason: "no TLS"),
    ]
    var result = SampleResult.compare
    result.run.environment =
      EnvironmentSetting.all(of: plan) + [EnvironmentSetting("effective heartbeat", "17")]
    let facts = ConfigurationFacts(result.run.environment)
    #expect(facts.effective == [EnvironmentSetting("heartbeat", "17")])
    #expect(facts.omitted.map(\.name) == ["<b>ssl (rabbitmq.conf)", "ssl (advanced.config)"])
    #expect(facts.allowances == plan.allowances && !facts.allowances.isEmpty)
    #expect(facts.others.last == EnvironmentSetting("client choices", "automatic acks"))
    let page = RunReport(result, traces: nil).html
    #expect(page.contains("&lt;b&gt;ssl (rabbitmq.conf), ssl (advanced.config)"))
    #expect(!page.contains("<b>ssl"))
    #expect(RunReport(result).markdown.contains("- **heartbeat**: 17"))
  }

  @Test func aRunWithoutAConfigurationHasNoSuchSection() {
    let section = ConfigurationSection(SampleResult.compare.run)
    #expect(section.blocks.markup().isEmpty && section.blocks.markdown().isEmpty)
  }
}
