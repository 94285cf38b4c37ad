import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

/// A storm excuses only the faults that its nodes have reported, in the queues that they reached.
@Suite struct StormEffectTests {
  /// When the failures of the mirrored and of the quorum queue have settled, after a storm from 1 s
  /// to 21 s. Its one fault lasts from 2 s to 3 s.
  private func settled(after kind: StormFault.Kind, _ end: FaultStage = .proved) -> [Instant] {
    var story = Story()
    story.wait(.seconds(1))
    story.fault(0, "storm", .began)
    story.wait(.seconds(20))
    let fault = StormFault(
      kind, on: [NodeID(1), NodeID(2)], from: .zero + .seconds(2), to: .zero + .seconds(3))
    story.add(.broker(BrokerEvent(fault, during: FaultID(0), on: NodeID(1), of: QueueID(1))))
    story.fault(0, "storm", end)
    var tracker = FaultEffectTracker(header: Story.header, plan: nil)
    for event in story.history.events { tracker.observe(event) }
    return Story.header.queues.map { queue in
      let failures = tracker.effects.only(.failures, in: tracker.scope(of: queue))
      return failures.incidents.map(\.settled).max() ?? .always
    }
  }

  @Test(arguments: [
    StormFault.Kind.cut, .crash, .loseWrites, .restartWriter, .elect, .transfer, .suspect,
  ])
  func aFailureLastsFiveSecondsLongerInItsOwnQueue(kind: StormFault.Kind) {
    let found = settled(after: kind)
    #expect(found[0] <= .zero)
    #expect(found[1] == .zero + .seconds(8))
  }

  @Test(arguments: [StormFault.Kind.stall, .lag, .lateVotes, .busy, .slowDisk, .snapshot])
  func aDelayIsNoFailure(kind: StormFault.Kind) {
    #expect(settled(after: kind).allSatisfy { $0 <= .zero })
  }

  @Test func withoutAllReportsAnyFailureIsPossibleInAQuorumQueue() {
    let found = settled(after: .stall, .unproved)
    #expect(found[0] <= .zero)
    #expect(found[1] > .zero + .seconds(21))
  }

  @Test(arguments: [(["storm"], true), (["storm", "isolate", "heal"], false)])
  func theDeadlineIsShortOnlyAfterStormsAlone(faults: [String], isViolated: Bool) {
    var run = LivenessStory()
    run.inject(faults)
    run.run(for: .seconds(20), with: .starvedConsumer)
    #expect((run.check().judgement(.progress, 0) == .violated) == isViolated)
  }
}
