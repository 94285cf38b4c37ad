import Harness
import Operations
import Testing
import Workloads

@testable import Stories

/// An operator's purge or delete explains an idle consumer only while nothing else is waiting.
@Suite struct EmptiedQueueTests {
  private static let settings: [WorkloadSettings.Entry] = [
    .init("purges", time: .seconds(3)), .init("redeclares", time: .seconds(8)),
  ]

  private func publish(_ count: Int, in run: inout BehaviourStory) {
    for _ in 0..<count { run.publish() }
  }

  private func stalls(_ run: BehaviourStory) throws -> Bool {
    try run.violations().contains(.progress)
  }

  /// Twelve messages wait before the action, and nothing is published for 40 s at the end.
  @Test(
    arguments: [
      (.purge, .ok, 0, false), (.purge, .info, 0, false), (.delete, .ok, 0, false),
      (.purge, .ok, 12, true), (.delete, .ok, 12, true), (.setPolicy, .ok, 0, true),
    ] as [(OperatorAction, ChurnOperation.Stage, Int, Bool)])
  func removedMessagesDoNotWait(
    action: OperatorAction, outcome: ChurnOperation.Stage, later: Int, isStall: Bool
  ) throws {
    var run = BehaviourStory(Self.settings)
    run.story.wait(.seconds(2))
    publish(12, in: &run)
    run.operate(action, removed: action == .purge ? 12 : nil, outcome: outcome)
    if action == .delete { run.operate(.declare) }
    publish(later, in: &run)
    run.story.consume(prefetch: 5)
    for _ in 0..<40 {
      run.story.wait(.seconds(1))
      run.story.add(.watched(HarnessWatch()))
    }
    #expect(try stalls(run) == isStall)
  }

  @Test func frequentPurgesHideNoStall() throws {
    var run = BehaviourStory(Self.settings)
    run.story.consume(prefetch: 5)
    for _ in 0..<30 {
      publish(3, in: &run)
      run.story.wait(.seconds(2))
      run.operate(.purge, removed: 3)
    }
    #expect(try stalls(run))
  }
}
