import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

/// A queue that is deleted and declared again is another queue to the invariants.
@Suite struct RedeclaredQueueTests {
  private static let yaml = """
    name: generated
    summary: A queue of the background client is declared again after its deletion.
    partition-handling: autoheal
    net-tick: 2s
    simulator:
      segment-bytes: 32768
      snapshot-entries: 16
      snapshot-bytes: 1024
      retained-entries: 32
      append-entries: 8
      snapshot-chunk-bytes: 2048
      mute-leaders: 1
      background-interval-ms: 100
      strict: 1
      sparse: 1
    groups:
      - types: [quorum]
        workload:
          name: fan-out
          set:
            publish-interval: 3s
            payload-min-bytes: 66
            payload-max-bytes: 173
            prefetch: 8
            hold: 4s
        traffic: {bursts: {interval: 49ms, before: 31ms, after: 18ms}}
        leader: n2
        min-confirmed: 10
    load: 17s926ms
    extend-load: 52s100ms
    claim-liveness: true
    steps:
      - {at: 551ms, fault: power-loss, target: leader of quorum, unsynced: tear, optional: true}
      - {at: 1s586ms, fault: slow-disk, target: leader of quorum, sync-delay: 149ms, optional: true}
      - at: 1s726ms
        fault: slow-disk
        target: mirror of quorum
        sync-delay: 1s144ms
        optional: true
      - {at: 2s256ms, fault: pause, target: mirror of quorum, optional: true}
      - when: leader change of quorum
        from: step 3
        within: 9s975ms
        fault: power-loss
        target: leader of quorum
        unsynced: tear
        optional: true
      - when: leader change of quorum
        from: step 3
        delay: 3s347ms
        within: 9s975ms
        fault: start
        target: step 4
        optional: true
      - {at: 2s401ms, fault: pause, target: n1, optional: true}
      - {at: 2s505ms, fault: kill-host, target: step 6, optional: true}
      - {at: 2s718ms, fault: resume, target: step 6, optional: true}
      - {at: 2s943ms, fault: kill-host, target: step 1, optional: true}
      - {at: 3s148ms, fault: pause, target: leader of quorum, optional: true}
      - {at: 3s234ms, fault: heal, step: 2, optional: true}
      - {at: 3s269ms, fault: slow-disk, target: leader of quorum, sync-delay: 137ms, optional: true}
      - {at: 3s325ms, fault: slow-disk, target: n3, sync-delay: 696ms, optional: true}
      - {at: 3s330ms, fault: power-loss, target: step 12, optional: true}
      - {at: 3s349ms, fault: heal, step: 12, optional: true}
      - {at: 3s436ms, fault: start, target: step 9, optional: true}
      - {at: 3s595ms, fault: slow-disk, target: mirror of quorum, sync-delay: 505ms, optional: true}
      - {at: 3s687ms, fault: heal, step: 1, optional: true}
      - {at: 4s321ms, fault: start, target: step 7, optional: true}
      - {at: 4s651ms, fault: kill-host, target: step 17, optional: true}
      - {at: 4s691ms, fault: start, target: step 14, optional: true}
      - {at: 4s835ms, fault: power-loss, target: step 10, unsynced: tear, optional: true}
      - {at: 5s645ms, fault: heal, step: 17, optional: true}
      - {at: 5s646ms, fault: resume, target: step 10, optional: true}
      - {at: 5s812ms, fault: start, target: step 0, optional: true}
      - {at: 6s355ms, fault: power-loss, target: leader of quorum, optional: true}
      - {at: 6s530ms, fault: heal, step: 13, optional: true}
      - {at: 6s975ms, fault: resume, target: step 3, optional: true}
      - {at: 10s186ms, fault: start, target: step 22, optional: true}
      - {at: 10s391ms, fault: start, target: step 26, optional: true}
      - {at: 10s437ms, fault: start, target: step 20, optional: true}
      - at: 10s483ms
        fault: power-loss
        target: [leader of quorum, mirror of quorum]
        unsynced: tear
        optional: true
      - {at: 14s252ms, fault: start, target: step 32, optional: true}
      - {at: 14s345ms, fault: power-loss, target: leader of quorum, unsynced: tear, optional: true}
      - {at: 15s926ms, fault: start, target: step 34, optional: true}
    """

  @Test(.needs(.time)) func itsReplicasAreNotComparedWithTheDeletedOnes() throws {
    var options = try PlanOptions(Scenario(yaml: Self.yaml, file: "test.yaml"))
    try options.configure()
    options.seed = 200_066_630
    let findings = try SimulatedTrial(options.plan()).found.findings
    #expect(findings == [])
  }
}
