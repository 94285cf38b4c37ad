import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

/// A node restarts while the `open` of one of its sessions waits for a majority.
@Suite struct UncommittedSessionTests {
  private static let yaml = """
    name: generated
    summary: n3 restarts before its new consumers are committed.
    partition-handling: autoheal
    net-tick: 1s
    simulator:
      segment-bytes: 4096
      snapshot-entries: 32
      snapshot-bytes: 128
      retained-entries: 2
      append-entries: 2
      snapshot-chunk-bytes: 4096
      catalogue-snapshot-entries: 16
      delayed-per-mille: 32
      clock-resets: 1
      strict: 1
      sparse: 1
    groups:
      - {types: [quorum], workload: {name: lock, set: {hold: 4s}}}
      - types: [quorum]
        workload:
          name: fan-out
          set:
            publish-interval: 1s
            payload-min-bytes: 347
            payload-max-bytes: 1015
            bound-queues: 2
            hold: 208ms
        traffic: {producers: 1, bursts: {interval: 94ms, before: 59ms, after: 317ms}}
        leader: n3
        min-confirmed: 10
    load: 15s123ms
    extend-load: 44s100ms
    claim-liveness: true
    steps:
      - {at: 1s478ms, fault: isolate, target: n1, optional: true}
      - {at: 1s480ms, fault: kill-host, target: step 0, optional: true}
      - {at: 1s481ms, fault: heal, step: 0, optional: true}
      - {at: 2s916ms, fault: start, target: step 1, optional: true}
      - when: quorum election starts
        from: 4s735ms
        delay: 15ms
        within: 8s735ms
        fault: bridge
        target: trigger
        optional: true
      - when: quorum election starts
        from: 4s735ms
        delay: 641ms
        within: 8s735ms
        fault: heal
        step: 4
        optional: true
      - {at: 4s947ms, fault: kill-host, target: leader of quorum, optional: true}
      - when: quorum election ends
        from: step 6
        delay: 2ms
        within: 11s551ms
        fault: isolate
        target: trigger
        optional: true
      - when: quorum election ends
        from: step 6
        delay: 1s243ms
        within: 11s551ms
        fault: heal
        step: 7
        optional: true
      - when: snapshot taken
        from: step 7
        within: 11s551ms
        fault: one-way
        target: mirror of quorum
        optional: true
      - when: snapshot taken
        from: step 7
        delay: 1s195ms
        within: 11s551ms
        fault: heal
        step: 9
        optional: true
      - when: quorum election starts
        from: step 9
        delay: 76ms
        within: 11s551ms
        fault: one-way
        target: trigger
        optional: true
      - when: quorum election starts
        from: step 9
        delay: 1s572ms
        within: 11s551ms
        fault: heal
        step: 11
        optional: true
      - {at: 7s248ms, fault: kill-host, target: n1, optional: true}
      - {at: 7s551ms, fault: start, target: step 6, optional: true}
      - {at: 10s152ms, fault: start, target: step 13, optional: true}
      - {at: 10s468ms, fault: slow-disk, target: n3, sync-delay: 1s178ms, optional: true}
      - {at: 11s246ms, fault: kill-host, target: step 16, optional: true}
      - {at: 11s571ms, fault: start, target: step 17, optional: true}
      - {at: 12s585ms, fault: heal, step: 16, optional: true}
    """

  @Test(.needs(.time)) func itsConsumersHoldNoMessages() throws {
    var options = try PlanOptions(Scenario(yaml: Self.yaml, file: "test.yaml"))
    try options.configure()
    options.seed = 811_402_237
    let findings = try SimulatedTrial(options.plan()).found.findings
    #expect(findings == [])
  }
}
