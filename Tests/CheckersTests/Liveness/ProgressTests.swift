import CheckerModels
import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct ProgressTests {
  private func run(
    after faults: [String] = ["isolate", "heal"], seconds: Int = 45, with flaw: LivenessStory.Flaw?
  ) -> LivenessStory {
    var run = LivenessStory()
    run.inject(faults)
    run.run(for: .seconds(seconds), with: flaw)
    return run
  }

  @Test(arguments: [(45, "held"), (30, "not exercised")])
  func itHoldsOnlyAfterAWholeDeadline(seconds: Int, expected: String) {
    let report = run(seconds: seconds, with: nil).check()
    #expect(report.judgement(.progress, 0)?.name == expected)
    #expect(report.judgement(.progress, 1)?.name == expected)
  }

  @Test(arguments: LivenessStory.Flaw.allCases, [["isolate", "heal"], ["kill"], ["kill-forever"]])
  func aStallIsFoundAfterAHealAndInAMajority(flaw: LivenessStory.Flaw, faults: [String]) throws {
    let report = run(after: faults, with: flaw).check()
    let finding = try #require(report.finding(.progress, of: QueueID(flaw.queue)))
    #expect(finding.judgement == .violated)
    #expect(LivenessSymptom.clause(of: finding) == flaw.symptom.text)
    #expect(finding.witnesses.first?.symptom == flaw.symptom)
    #expect(report.judgement(.progress, 1 - flaw.queue) == .held)
  }

  @Test(arguments: [LivenessStory.Flaw.noConfirms, .starvedConsumer, .noDeliveries])
  func aStallThatOutlastsADelayIsUnknown(flaw: LivenessStory.Flaw) {
    for fault in ["slow-disk", "slow-links"] {
      let report = run(after: [fault], with: flaw).check()
      #expect(report.judgement(.progress, flaw.queue)?.name == "unknown")
      #expect(report.judgement(.progress, 1 - flaw.queue)?.name == "not exercised")
    }
  }

  @Test(
    arguments: LivenessStory.Flaw.allCases,
    ["memory-alarm", "disk-full", "bridge", "not-invented-yet"])
  func someFaultsExcuseEveryNode(flaw: LivenessStory.Flaw, fault: String) {
    let report = run(after: [fault], with: flaw).check()
    #expect(report.judgement(.progress, flaw.queue)?.name == "not exercised")
  }

  /// The stall begins within the first seconds, and the history's origin is 0.
  @Test(arguments: LivenessStory.Flaw.allCases, [(0, 1), (0, 30), (20, 9_000), (900, 9_000)])
  func aLoggedAlarmExplainsOnlyMissingConfirmsAtItsTime(
    flaw: LivenessStory.Flaw, seconds: (from: Int, until: Int)
  ) {
    let alarm = AlarmPeriod(
      node: NodeID(3), from: Int64(seconds.from) * 1_000_000_000,
      until: Int64(seconds.until) * 1_000_000_000)
    let isExplained = flaw.symptom == .noConfirms && seconds.until > 1 && seconds.from < 900
    let judgement = run(with: flaw).check(alarms: AlarmLog([alarm])).judgement(
      .progress, flaw.queue)
    #expect(judgement?.name == (isExplained ? "unknown" : "violated"))
  }

  @Test func aStallThatOutlastsAnAlarmByTheDeadlineIsAViolation() throws {
    let alarm = AlarmPeriod(node: NodeID(3), from: 10_000_000_000, until: 20_000_000_000)
    let report = run(seconds: 70, with: .noConfirms).check(alarms: AlarmLog([alarm]))
    let finding = try #require(report.finding(.progress, of: QueueID(0)))
    #expect(finding.judgement == .violated)
    #expect(finding.witnesses.first?.from == .zero + .seconds(25))
  }

  @Test(arguments: [(false, "unknown"), (true, "violated")])
  func completeLogsRuleAnAlarmOut(isComplete: Bool, expected: String) {
    var run = run(after: [], seconds: 5, with: nil)
    for _ in 0..<45 {
      run.story.publish(1, .info(.timeout))
      run.story.wait(.seconds(1))
    }
    let report = run.check(alarms: AlarmLog(isComplete: isComplete))
    #expect(report.judgement(.progress)?.name == expected)
  }

  @Test func aQueueWhoseLeaderIsDownPromisesNothing() {
    var run = LivenessStory()
    run.lead(by: 1)
    run.inject(["kill"])
    run.run(for: .seconds(45), with: .noConfirms)
    #expect(run.check().judgement(.progress)?.name == "not exercised")
  }

  @Test(arguments: [(LivenessStory.Flaw.noConfirms, false), (.skippedPublish, true)])
  func onlyQuorumQueuesOutliveAMnesiaPartition(flaw: LivenessStory.Flaw, isViolated: Bool) {
    var run = LivenessStory()
    run.inject(["isolate", "heal"])
    run.poll(1, cutOffFrom: [2, 3])
    run.run(for: .seconds(45), with: flaw)
    #expect((run.check().judgement(.progress, flaw.queue) == .violated) == isViolated)
  }

  @Test func reconnectingDoesNotEndTheWaitForAConfirm() {
    var run = self.run(seconds: 20, with: .noConfirms)
    run.story.lose(session: 1)
    run.story.open(session: 9, client: 1)
    run.run(for: .seconds(20), with: .noConfirms)
    #expect(run.check().judgement(.progress) == .violated)
  }

  @Test func aConsumerThatHoldsAMessageIsNotStarved() {
    var run = LivenessStory()
    let message = run.story.publish()
    run.story.deliver(message, to: 3)
    run.run(for: .seconds(45), with: .starvedConsumer)
    #expect(run.check().judgement(.progress) == .held)
  }

  @Test(arguments: [(LivenessStory.Flaw.starvedConsumer, "held"), (.noDeliveries, "violated")])
  func aSingleActiveQueueNeedsOneConsumer(flaw: LivenessStory.Flaw, expected: String) {
    var run = self.run(after: [], with: flaw)
    run.options.singleActiveConsumer = true
    #expect(run.check().judgement(.progress)?.name == expected)
  }

  @Test(arguments: [(2, "violated"), (20, "unknown")])
  func aLongLagOfTheHarnessIsNoStall(lag: Int, expected: String) {
    var run = self.run(with: .noConfirms)
    run.story.add(.watched(HarnessWatch(loopLag: .seconds(lag))))
    #expect(run.check().judgement(.progress)?.name == expected)
  }

  /// Stalls shorter than the deadline are legal; one longer stall added to them is found.
  @Test func onlyAStallBeyondTheDeadlineIsAViolation() throws {
    let transient: [LivenessStory.Flaw] = [.noConfirms, .starvedConsumer, .noDeliveries]
    for seed in Sample.seeds(0..<40) {
      var draws = SeededGenerator(seed: seed)
      var run = LivenessStory()
      run.cluster.netTick = .seconds(1 + draws.index(of: 6))
      let deadline = run.plan.progressDeadline
      for _ in 0..<3 {
        if draws.index(of: 2) == 0 { run.inject(["kill", "start"]) }
        let length = deadline - .seconds(2 + draws.index(of: 10))
        run.run(for: length, with: transient[draws.index(of: transient.count)])
        run.run(for: .seconds(2))
      }
      let legal = run.check()
      try #require(legal.failures == [], "seed \(seed)")
      #expect(legal.findings.allSatisfy { $0.judgement != .violated }, "seed \(seed)")
      let flaw = LivenessStory.Flaw.allCases[draws.index(of: LivenessStory.Flaw.allCases.count)]
      run.run(for: deadline + .seconds(5), with: flaw)
      #expect(run.check().judgement(.progress, flaw.queue) == .violated, "seed \(seed): \(flaw)")
    }
  }
}
