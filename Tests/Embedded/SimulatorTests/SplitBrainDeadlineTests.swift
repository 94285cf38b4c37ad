import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

/// A split brain that only the operator can end, and that begins long before the load ends.
@Suite struct SplitBrainDeadlineTests {
  private static let yaml = """
    name: paused-minority
    summary: A suspended node does not notice that it was in a minority.
    nodes: 5
    partition-handling: pause_minority
    net-tick: 2s
    simulator: {latency-ms: 16, strict: 1, sparse: 1}
    groups:
      - types: [mirrored]
        workload: {name: queue, set: {publish-interval: 1s}}
        min-confirmed: 1
    load: 40s
    steps:
      - {at: 1s, fault: pause, target: n5, optional: true}
      - {at: 3s600ms, fault: resume, target: step 0, optional: true}
    """

  @Test(.needs(.time), arguments: [3, 5, 8] as [UInt64])
  func theDeadlineStartsWhenTheOperatorMayAct(seed: UInt64) throws {
    var options = try PlanOptions(Scenario(yaml: Self.yaml, file: "test.yaml"))
    try options.configure()
    options.seed = seed
    let findings = try SimulatedTrial(options.plan()).found.findings
    #expect(findings.filter { !$0.isExpected } == [])
  }
}
