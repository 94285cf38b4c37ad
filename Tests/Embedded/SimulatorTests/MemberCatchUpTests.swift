import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

@testable import Simulator

/// Members that are added back after the load, and need a snapshot to catch up.
@Suite struct MemberCatchUpTests {
  @Test(.needs(.time)) func aSnapshotMayTakeLongerThanTwelveNetTicks() throws {
    let yaml = """
      name: slow-snapshot
      summary: A member rejoins a queue with a backlog over a slow link.
      net-tick: 1s
      simulator:
        latency-ms: 32
        snapshot-entries: 4
        snapshot-bytes: 64
        retained-entries: 4
        snapshot-chunk-bytes: 512
        strict: 1
        sparse: 1
      groups:
        - types: [quorum]
          workload:
            name: queue
            set:
              publish-interval: 1s
              payload-min-bytes: 16000
              payload-max-bytes: 16000
              prefetch: 2
              hold: 4s
          min-confirmed: 10
      load: 20s
      steps:
        - {at: 1s, fault: remove-member, target: n3}
      """
    var options = try PlanOptions(Scenario(yaml: yaml, file: "test.yaml"))
    try options.configure()
    options.seed = 1
    #expect(try SimulatedTrial(options.plan()).found.findings == [])
  }
}
