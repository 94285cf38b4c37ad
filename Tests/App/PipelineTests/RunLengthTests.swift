import Harness
import Scenarios
import TestNeeds
import Testing

@testable import Planning

/// The relay that carries the links lives longer than any run that it is for.
@Suite struct RunLengthTests {
  private func length(load: Duration) -> RunLength {
    var options = PlanOptions()
    options.load = load
    return RunLength([options.controlPlan(), options.plan()])
  }

  @Test(arguments: [10, 3_600, 86_400, 7_776_000]) func theRelayOutlivesTheRun(
    seconds: Int
  ) throws {
    let length = length(load: .seconds(seconds))
    // The control, the boot, and every deadline of both.
    #expect(length.longest > .seconds(seconds) + .seconds(10 + 90 + 2 * (60 + 20 + 180 + 120)))
    #expect(try length.relayLifetime() >= length.longest + .seconds(3_600))
    #expect(try length.relayLifetime() >= .seconds(21_600))
  }

  /// A step of the last moment may have to wait for a node that hangs.
  @Test(.needs(.time), arguments: ScenarioLibrary.all) func faultsTakeTime(scenario: Scenario)
    throws
  {
    let plan = try PlanOptions(scenario).plan()
    var calm = plan
    calm.schedule.steps = []
    let steps = plan.schedule.steps.count
    #expect(
      RunLength([plan]).longest >= RunLength([calm]).longest + plan.cluster.bootDeadline * steps)
  }

  @Test func whatIsLongerThanARelayLivesIsRefused() {
    for load in [.seconds(365 * 86_400), .seconds(9_000_000_000)] as [Duration] {
      let refusal = #expect(throws: RunTooLong.self) { try length(load: load).relayLifetime() }
      #expect(refusal?.description.contains("(331 days)") == true)
    }
  }
}
