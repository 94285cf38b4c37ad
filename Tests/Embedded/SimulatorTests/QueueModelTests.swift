import Broker
import Environment
import Raft
import Testing

@testable import Simulator

/// The real queues run other commands than the model is told, as a queue with a bug would.
@Suite struct QueueModelTests {
  private static let session = SessionID(node: 0, number: 1)
  private static let consumer = ConsumerID(session: session, number: 1)

  private static func publish(_ sequence: UInt64) -> QuorumCommand {
    .enqueue(session, sequence: sequence, payload: [7], timeToLive: nil)
  }

  /// The consumer holds messages 1 and 2 when `actual` runs in place of `command`.
  private func violated(
    by actual: [QuorumCommand], for command: QuorumCommand,
    altering alter: (QueueEffect) -> QueueEffect = { $0 }
  ) -> Invariant? {
    var queue = QuorumQueue()
    var model = QuorumQueueModel(settings: QuorumSettings(), limits: QueueLimits())
    let setup: [QuorumCommand] = [
      .open(Self.session), .consume(Self.consumer, prefetch: 2, priority: 0), Self.publish(1),
      Self.publish(2),
    ]
    do throws(Breach) {
      for step in setup {
        var effects: [QueueEffect] = []
        queue.apply(step, at: .zero, into: &effects)
        try model.check(step, QueueOutcome(of: queue, at: .zero, effects: effects))
      }
      var effects: [QueueEffect] = []
      for step in actual { queue.apply(step, at: .zero, into: &effects) }
      var outcome = QueueOutcome(of: queue, at: .zero, effects: effects.map(alter))
      outcome.contents = QueueContents(of: queue)
      try model.check(command, outcome)
    } catch {
      return error.invariant
    }
    return nil
  }

  private static let cases: [(QuorumCommand, [QuorumCommand], Invariant?)] = [
    (.giveBack(consumer, 1...2), [.giveBack(consumer, 1...2)], nil),
    (publish(2), [publish(2)], nil),
    (.close(session), [.close(session)], nil),
    (.nodeDown(0), [.nodeDown(0)], nil),
    (.settle(consumer, 1...1), [.settle(consumer, 1...2)], .conservation),
    (.settle(consumer, 1...1), [.settle(consumer, 2...2)], .conservation),
    (.giveBack(consumer, 1...1), [.discard(consumer, 1...1)], .conservation),
    (.giveBack(consumer, 1...1), [.giveBack(consumer, 2...2)], .deliveryOrder),
    (publish(2), [publish(3)], .deduplication),
    (publish(3), [.setPrefetch(consumer, 3), publish(3)], .dispatch),
    (.giveBack(consumer, 1...1), [.nodeDown(0)], .dispatch),
    (.cancel(consumer), [], .queueReplies),
  ]

  @Test func eachDeviationViolatesItsInvariant() {
    for (command, actual, expected) in Self.cases {
      #expect(violated(by: actual, for: command) == expected, "\(actual) for \(command)")
    }
  }

  @Test func aRedeliveryIsCounted() {
    let command = QuorumCommand.giveBack(Self.consumer, 1...1)
    let found = violated(by: [command], for: command) { effect in
      guard case .deliver(let id, var delivery) = effect else { return effect }
      delivery.message.returns = 0
      return .deliver(id, delivery)
    }
    #expect(found == .deliveryCount)
  }

  @Test(arguments: [true, false])
  func aRestoredReplicaEqualsTheModel(isIntact: Bool) {
    let empty = QueueContents(limits: QueueLimits())
    var restored = empty
    if !isIntact { restored.ready = [QueuedMessage(payload: [7], number: 1)] }
    let steps: [ObservedStep] = [
      .replicaStarted(group: 2, QuorumSettings(), QueueLimits()),
      .snapshotTaken(group: 2, LogIndex(1), empty), .restored(group: 2, LogIndex(1), restored),
    ]
    let disk = DurableMemberState(term: .zero, vote: nil, holds: { _ in true })
    var checker = StepChecker()
    var found: Invariant?
    do throws(Breach) {
      for step in steps { try checker.check(step, on: 1, disk: { _ in disk }, losses: { _ in 0 }) }
    } catch {
      found = error.invariant
    }
    #expect(found == (isIntact ? nil : Invariant.restoredState))
  }

  @Test(arguments: [true, false])
  func aClassicQueueConfirmsAfterItsWrite(writes: Bool) throws {
    func publish(isPersistent: Bool) -> PlainCommand {
      .publish(Self.session, sequence: 1, payload: [7], isPersistent: isPersistent, timeToLive: nil)
    }
    let settings = PlainSettings(group: 2)
    var queue = PlainQueue(settings: settings)
    var model = try ClassicQueueModel(settings: settings, contents: QueueContents(of: queue))
    var output = PlainOutput()
    queue.apply(publish(isPersistent: writes), at: .zero, into: &output)
    var found: Invariant?
    do throws(Breach) {
      try model.check(
        publish(isPersistent: true), QueueOutcome(of: queue, at: .zero, output: output))
    } catch {
      found = error.invariant
    }
    #expect(found == (writes ? nil : Invariant.durableBeforeSend))
  }
}
