import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct ClusterRecoveryTests {
  private func split(
    by faults: [String] = ["isolate", "heal"], seconds: Int = 45
  ) -> LivenessStory {
    var run = LivenessStory()
    run.inject(faults)
    run.poll(1, cutOffFrom: [2, 3])
    run.story.wait(.seconds(seconds))
    return run
  }

  @Test(arguments: [
    (PartitionHandling.pauseMinority, "violated"), (.autoheal, "violated"),
    (.ignore, "not exercised"), (.pauseIfAllDown, "not exercised"),
  ])
  func theModeDecidesWhetherAPartitionMayStay(mode: PartitionHandling, expected: String) {
    var run = split()
    run.cluster.partitionHandling = mode
    #expect(run.check().judgement(.clusterRecovers)?.name == expected)
  }

  @Test func theWitnessNamesTheModeAndTheNodes() throws {
    let finding = try #require(split().check().finding(.clusterRecovers, of: QueueID(1)))
    #expect(
      LivenessSymptom.clause(of: finding) == "the cluster stayed partitioned under pause_minority")
    #expect(finding.witnesses.first?.text.contains("n1 is cut off from n2, n3") == true)
  }

  @Test(
    arguments: [
      (["isolate", "heal"], 30), (["isolate"], 45), (["pause", "resume"], 45), ([], 45),
      (["disk-error", "heal"], 45),
    ] as [([String], Int)])
  func nothingIsDueYet(faults: [String], seconds: Int) {
    let report = split(by: faults, seconds: seconds).check()
    #expect(report.judgement(.clusterRecovers)?.name == "not exercised")
  }

  @Test func aLateRecoveryCounts() {
    var run = split(seconds: 300)
    run.poll(1)
    #expect(run.check().judgement(.clusterRecovers) == .held)
  }

  @Test func aNodeThatWasKilledForeverIsNotMissed() {
    var run = LivenessStory()
    run.inject(["kill-forever"])
    run.poll(1, isUp: false)
    run.poll(2, cutOffFrom: [1])
    #expect(run.check().judgement(.clusterRecovers) == .held)
  }

  @Test func aNodeWhoseKillForeverFailedIsStillAMember() {
    var run = LivenessStory()
    run.story.fault(7, "kill-forever", .began)
    run.story.fault(7, "kill-forever", .failed)
    run.inject(["start", "isolate", "heal"])
    run.poll(1, cutOffFrom: [2, 3])
    run.story.wait(.seconds(45))
    #expect(run.check().judgement(.clusterRecovers) == .violated)
  }

  @Test(arguments: [
    (100, "rabbitmq 4.3.6", "not exercised"), (135, "rabbitmq 4.3.6", "violated"),
    (135, "rabbitmq 3.13.7", "not exercised"),
  ])
  func aNodeGetsTimeToBootAndKhepriAlwaysRecovers(seconds: Int, system: String, expected: String) {
    var run = LivenessStory()
    run.cluster.partitionHandling = .ignore
    run.inject(["isolate", "heal"])
    run.poll(1, isUp: false)
    run.story.wait(.seconds(seconds))
    #expect(run.check(system: system).judgement(.clusterRecovers)?.name == expected)
  }

  @Test(arguments: [(true, "violated"), (false, "not exercised")])
  func khepriCanBeEnabledBeforeItIsTheDefault(isEnabled: Bool, expected: String) {
    var run = LivenessStory()
    run.cluster.partitionHandling = .ignore
    run.enablesKhepri = isEnabled
    run.inject(["isolate", "heal"])
    run.poll(1, isUp: false)
    run.story.wait(.seconds(135))
    #expect(run.check(system: "rabbitmq 4.1.3").judgement(.clusterRecovers)?.name == expected)
  }

  /// The probe of a heal can finish after the next partition has begun.
  @Test func aHealDoesNotEndALaterFault() {
    var run = LivenessStory()
    run.inject(["isolate"])
    run.story.fault(7, "heal", .began)
    run.inject(["isolate"])
    run.story.fault(7, "heal", .proved)
    run.poll(1, cutOffFrom: [2, 3])
    run.story.wait(.seconds(45))
    #expect(run.check().judgement(.clusterRecovers)?.name == "not exercised")
  }

  @Test func aLongLagOfTheHarnessLeavesItUnknown() {
    var run = split()
    run.story.add(.watched(HarnessWatch(relayLag: .seconds(30))))
    #expect(run.check().judgement(.clusterRecovers)?.name == "unknown")
  }
}
