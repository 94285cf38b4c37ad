import Planning
import Execution
import Judging
import Scenarios
import TestNeeds
import TestSupport
import Testing

/// Scenarios from `stoat explore` that rarely come up, and in which the broker must pass.
struct FalseAlarmTests {
  @Test(
    .needs(.time),
    arguments: [
      ("muted-master", 999_602_792), ("partial-partition", 612_759_418),
      ("stale-route", 575_054_048), ("unobserved-requeues", 487_500_201),
    ] as [(String, UInt64)])
  func aSearchFindsNothing(name: String, seed: UInt64) throws {
    let yaml = try ProjectFiles.text("Tests/Scenarios/\(name).yaml")
    let trial = try SimulatedTrial(ScenarioDraft(yaml: yaml, file: name).plan(seed: seed))
    #expect(trial.found.findings.filter { !$0.isExpected } == [])
  }
}
