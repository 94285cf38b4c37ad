import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis
@testable import Exploration

/// The signs that follow one consumer through a failure or a delete.
@Suite struct SubscriptionSignTests {
  private static let queue = QueueID(0)

  /// A node is killed at 10 s. The consumer receives message 0 with the answer, and 1 much later.
  @Test(arguments: [(9, true, [0]), (9, false, []), (1, true, [])] as [(Int, Bool, [UInt32])])
  func aResentSettlementNeedsAResubscriptionDuringAFailure(
    start: Int, cancels: Bool, exposed: [UInt32]
  ) throws {
    let (run, effects) = try killAtTenSeconds()
    let events: [(Int, Event)] = [
      (0, Self.opening), (start, Self.call(0, cancels ? .cancel : .get)),
      (start, Self.call(1, .consume(prefetch: 1))),
      (start + 2, .completed(OperationID(1), .ok(.accepted))),
      (start + 2, Self.delivery(0)), (start + 5, Self.delivery(1)),
    ]
    let timed = events.map { TimedEvent(at: run.time($0), $1) }
    let found = ResentSettlements(of: Self.queue, in: timed, under: effects)
    #expect(found.messages.map(\.sequence) == exposed)
  }

  /// A node is killed at 10 s, and the consume is answered within half a second.
  @Test(arguments: [(9_800, true), (10_200, true), (12_500, false)])
  func aQuickConsumeMeetsOnlyTheStartOfAFailure(start: Int, isExposed: Bool) throws {
    let (run, effects) = try killAtTenSeconds()
    let steps: [(Int, Event)] = [
      (0, Self.opening), (start, Self.call(0, .cancel)),
      (start, Self.call(1, .consume(prefetch: 1))),
      (start + 500, .completed(OperationID(1), .ok(.accepted))), (start + 500, Self.delivery(0)),
    ]
    let events = steps.map { TimedEvent(at: run.time(0) + .milliseconds($0), $1) }
    let found = ResentSettlements(of: Self.queue, in: events, under: effects)
    #expect(found.messages.isEmpty == !isExposed)
  }

  /// A node is killed at 10 s, and the consume waits from 9 s to 13 s. Nothing is delivered.
  @Test(arguments: [(8, false), (12, true), (14, true), (15, false)])
  func anUndeliveredMessageIsExposedOnlyIfItIsAckedMeanwhile(ack: Int, isExposed: Bool) throws {
    let (run, effects) = try killAtTenSeconds()
    let steps: [(Int, Event)] = [
      (0, Self.opening), (9, Self.call(0, .cancel)), (9, Self.call(1, .consume(prefetch: 1))),
      (13, .completed(OperationID(1), .ok(.accepted))),
    ]
    let found = ResentSettlements(
      of: Self.queue, in: steps.map { TimedEvent(at: run.time($0), $1) }, under: effects,
      acks: [(Self.message(0), run.time(ack))])
    #expect(found.messages.isEmpty == !isExposed)
  }

  /// A node is killed at 10 s. The cancel waits from 9 s to 13 s, and the consume does not wait.
  @Test(arguments: [(13, true), (15, false)])
  func aConsumeDirectlyAfterASlowCancelIsExposed(start: Int, isExposed: Bool) throws {
    let (run, effects) = try killAtTenSeconds()
    let steps: [(Int, Event)] = [
      (0, Self.opening), (9, Self.call(0, .cancel)),
      (13, .completed(OperationID(0), .ok(.accepted))),
      (start, Self.call(1, .consume(prefetch: 1))),
      (start, .completed(OperationID(1), .ok(.accepted))), (start, Self.delivery(0)),
    ]
    let events = steps.map { TimedEvent(at: run.time($0), $1) }
    let found = ResentSettlements(of: Self.queue, in: events, under: effects)
    #expect(found.messages.isEmpty == !isExposed)
  }

  /// A node is killed at 10 s. Messages 0 to 3 are published at 1, 4, 9 and 70 s. The consumer's
  /// last delivery is message 1.
  @Test(
    arguments: [(5, 12, true, [1, 2]), (5, 12, false, []), (5, 8, true, []), (60, 61, true, [])]
      as [(Int, Int, Bool, [UInt32])])
  func aCancelStrandsOnlyWhatAFailureKeptFromItsConsumer(
    delivered: Int, cancelled: Int, isExposed: Bool, stranded: [UInt32]
  ) throws {
    let (run, effects) = try killAtTenSeconds()
    let publishes = [1, 4, 9, 70].enumerated().map { number, second in
      (second, Self.call(UInt32(2 + number), .publish(Self.message(UInt32(number)))))
    }
    let steps: [(Int, Event)] = [
      (0, Self.opening), (2, Self.call(0, .consume(prefetch: 1))), (delivered, Self.delivery(1)),
      (cancelled, Self.call(1, .cancel)), (cancelled, .completed(OperationID(1), .ok(.accepted))),
    ]
    let events = (steps + publishes).sorted { $0.0 < $1.0 }.map { TimedEvent(at: run.time($0), $1) }
    let found = SilentSubscriptions(of: Self.queue, in: events, under: effects) { _ in isExposed }
    #expect(found.messages.map(\.sequence).sorted() == stranded)
  }

  /// A node is killed at 10 s. Messages 0 to 2 are published at 1, 4 and 9 s, and another session
  /// receives message 1. The consumer then subscribes, and receives nothing.
  @Test func aSilentSubscriptionStrandsNothingThatWasOvertakenBeforeItBegan() throws {
    let (run, effects) = try killAtTenSeconds()
    let other = SessionOpening(session: SessionID(1), client: ClientID(1), node: NodeID(1))
    let publishes = [1, 4, 9].enumerated().map { number, second in
      (second, Self.call(UInt32(2 + number), .publish(Self.message(UInt32(number)))))
    }
    let steps: [(Int, Event)] = [
      (0, Self.opening), (0, .sessionOpened(other)), (5, Self.delivery(1, to: 1)),
      (6, Self.call(0, .consume(prefetch: 1))), (12, Self.call(1, .cancel)),
      (12, .completed(OperationID(1), .ok(.accepted))),
    ]
    let events = (steps + publishes).sorted { $0.0 < $1.0 }.map { TimedEvent(at: run.time($0), $1) }
    let found = SilentSubscriptions(of: Self.queue, in: events, under: effects) { _ in true }
    #expect(found.messages.map(\.sequence).sorted() == [1, 2])
  }

  /// Messages 0 to 3 are missing after the drain, and a delivery limit can have dropped 2 and 3.
  @Test(
    arguments: [
      ([0, 1, 2, 3], nil, true), ([0, 1, 2], nil, false), ([0, 1], 2, true), ([0, 1], 3, false),
      ([0, 2], 2, false), ([], 0, false), ([0, 1, 2, 3], 5, true),
    ] as [([UInt32], Int?, Bool)])
  func strandedMessagesMustAccountForAllThatAQueueStillHolds(
    stranded: [UInt32], held: Int?, isExplained: Bool
  ) {
    let remainder = Remainder(
      candidates: (0..<4).map(Self.message), droppable: Set([2, 3].map(Self.message)), count: held)
    #expect(remainder.consists(of: Set(stranded.map(Self.message))) == isExplained)
  }

  @Test(arguments: [(0, true), (1, false)] as [(UInt32, Bool)])
  func aDeliveryLimitDropsOnlyWhatItsOwnQueueDelivered(limited: UInt32, isExplained: Bool) {
    var remainder = Remainder(candidates: (0..<2).map(Self.message), count: 1)
    remainder.allowForDeliveryLimit(
      of: QueueID(limited), in: [TimedEvent(at: .zero, Self.delivery(1))])
    #expect(remainder.consists(of: [Self.message(0)]) == isExplained)
  }

  /// A node is killed at 10 s. The consumer receives message 0, subscribes again, receives message
  /// 1, and acks 0.
  @Test(arguments: [(9, true, [1]), (9, false, []), (60, true, [])] as [(Int, Bool, [UInt32])])
  func aLateAckReachesANewSubscriptionOnlyAfterARelease(
    start: Int, isDeliveredAgain: Bool, affected: [UInt32]
  ) throws {
    let (run, effects) = try killAtTenSeconds()
    let ack = Settlement(session: SessionID(0), tag: 1, multiple: false, kind: .ack)
    let steps: [Event] = [
      Self.opening, Self.call(0, .consume(prefetch: 1)), Self.delivery(0),
      Self.delivery(isDeliveredAgain ? 0 : 2, to: 1), Self.call(1, .cancel),
      Self.call(2, .consume(prefetch: 1)), .completed(OperationID(2), .ok(.accepted)),
      Self.delivery(1, tag: 2), .settled(ack),
    ]
    let events = steps.enumerated().map { TimedEvent(at: run.time(start - 2 + $0), $1) }
    let found = StaleSettlements(of: Self.queue, in: events, by: .resubscription(after: effects))
    #expect(found.messages.map(\.sequence) == affected)
  }

  /// A channel is closed at 5 s.
  @Test(arguments: [
    ("Timeout value used: -1 ms", 5, "which nobody asked for", true),
    ("Timeout value used: 3000 ms", 5, "which nobody asked for", true),
    ("unknown delivery tag", 5, "which nobody asked for", false),
    ("Timeout value used: -1 ms", 6, "which nobody asked for", false),
    ("Timeout value used: -1 ms", 5, "a bad frame", false),
  ])
  func onlyADeliveryAtTheCloseForAConsumerTimeoutIsKnown(
    reason: String, second: Int, text: String, isExplained: Bool
  ) {
    let close = Event.sessionLost(SessionID(0), reason: SessionLoss(reason))
    let closes = TimeoutCloses(in: [TimedEvent(at: .zero + .seconds(5), close)])
    let at = Instant.zero + .seconds(second)
    #expect(closes.explain([Witness(from: at, to: at, text: "\(text)")]) == isExplained)
  }

  /// The queue is deleted at 5 s, and its publisher stalls until 50 s.
  @Test(arguments: [(4, true, true), (20, true, false), (4, false, false)])
  func aForgottenPublisherHasNoConfirmSinceTheDelete(
    confirmedAt: Int, isIgnored: Bool, isExplained: Bool
  ) {
    var steps = [(0, Self.opening), (1, Self.call(0, .publish(Self.message(0))))]
    for stage in [ChurnOperation.Stage.invoke, .ok] {
      let delete = BrokerEvent(.delete, number: 0, stage: stage, on: NodeID(1), of: Self.queue)
      steps.append((5, .broker(delete)))
    }
    steps.append((confirmedAt, .completed(OperationID(0), .ok(.confirmed))))
    let events = steps.sorted { $0.0 < $1.0 }.map { TimedEvent(at: .zero + .seconds($0), $1) }
    var stall = Witness(from: .zero + .seconds(15), to: .zero + .seconds(50), text: "")
    stall.client = Self.message(0).client
    let found = ForgottenPublishers(of: Self.queue, in: events)
    #expect(found.explain([stall]) { _ in isIgnored } == isExplained)
    #expect(!ForgottenPublishers(of: Self.queue, in: []).explain([stall]) { _ in true })
  }

  enum Reaction: CaseIterable {
    case none, resubscribes, closesLater
    case hadCancelled, closes, consumes, recordsCancel
  }

  /// The queue is deleted at 5 s.
  @Test(arguments: Reaction.allCases)
  func onlyASubscriptionThatOutlastsADeleteIsForgotten(reaction: Reaction) {
    let (cancel, consume) = (Self.call(1, .cancel), Self.call(2, .consume(prefetch: 1)))
    let close = Event.sessionLost(SessionID(0), reason: "closed")
    var steps = [(0, Self.opening), (1, Self.call(0, .consume(prefetch: 1)))]
    for stage in [ChurnOperation.Stage.invoke, .ok] {
      let delete = BrokerEvent(.delete, number: 0, stage: stage, on: NodeID(1), of: Self.queue)
      steps.append((5, .broker(delete)))
    }
    switch reaction {
    case .none: break
    case .resubscribes: steps += [(6, cancel), (6, consume)]
    case .closesLater: steps.append((9, close))
    case .hadCancelled: steps.insert((2, cancel), at: 2)
    case .closes: steps.append((5, close))
    case .consumes: steps.append((6, consume))
    case .recordsCancel:
      steps += [(5, cancel), (5, .completed(OperationID(1), .fail(.notWritten)))]
    }
    let events = steps.map { TimedEvent(at: .zero + .seconds($0), $1) }
    let isForgotten = [.none, .resubscribes, .closesLater].contains(reaction)
    let found = UncancelledConsumers(of: Self.queue, in: events)
    #expect(found.sessions.isEmpty == !isForgotten)
    for client in [0, 1] as [UInt32] {
      var stall = Witness(from: .zero, to: .zero, text: "")
      stall.client = ClientID(client)
      #expect(found.explain([stall]) == (isForgotten && client == 0))
    }
  }

  /// A node is killed at 10 s. Messages 0 to 4 are published at 1, 3, 5, 7 and 20 s, and only 1 and
  /// 2 are delivered afterwards.
  @Test(
    arguments: [(2, false, [0]), (3, false, []), (2, true, [0, 3]), (3, true, [])]
      as [(Int, Bool, [UInt32])])
  func aRestartDropsOnlyFromAFullQueue(limit: Int, hasPriorities: Bool, dropped: [UInt32]) throws {
    let (run, effects) = try killAtTenSeconds()
    let publishes = [1, 3, 5, 7, 20].enumerated().map { number, second in
      (second, Self.call(UInt32(number), .publish(Self.message(UInt32(number)))))
    }
    let steps = publishes + [(21, Self.delivery(1)), (21, Self.delivery(2))]
    let events = steps.map { TimedEvent(at: run.time($0), $1) }
    let found = OverfullRestarts(
      of: Self.queue, limit: limit, hasPriorities: hasPriorities, in: events, under: effects)
    #expect(found.messages.map(\.sequence).sorted() == dropped)
  }

  @Test func aLinkIsBusyOnlyAroundTheLinesThatSaySo() {
    let lines = [(10, "rabbit_sysmon_handler busy_dist_port <0.1.0>"), (20, "long_schedule")]
    let log = lines.map { (at: Instant.zero + .seconds($0), node: NodeID(1), line: $1) }
    let busy = FaultEffects(BusyLinks.incidents(in: log))
    let seconds = (0...30).filter {
      busy.occur(from: .zero + .seconds($0), to: .zero + .seconds($0))
    }
    #expect(seconds == [9, 10, 11])
  }

  @Test(arguments: [false, true]) func onlyAMultipleAckMixesTheDeliveriesOfTwoQueues(multiple: Bool)
  {
    let delete = BrokerEvent(.delete, number: 0, stage: .ok, on: NodeID(1), of: Self.queue)
    let ack = Settlement(
      session: SessionID(0), tag: multiple ? 2 : 1, multiple: multiple, kind: .ack)
    let steps: [Event] = [
      Self.opening, Self.call(0, .consume(prefetch: 2)), Self.delivery(0), .broker(delete),
      Self.delivery(1, tag: 2), .settled(ack),
    ]
    let events = steps.enumerated().map { TimedEvent(at: .zero + .seconds($0), $1) }
    #expect(StaleSettlements(of: Self.queue, in: events).mixed.isEmpty == !multiple)
  }
}

extension SubscriptionSignTests {
  private static let opening = Event.sessionOpened(
    SessionOpening(session: SessionID(0), client: ClientID(0), node: NodeID(3)))

  private static func call(_ number: UInt32, _ action: Action) -> Event {
    .invoked(
      Invocation(operation: OperationID(number), client: ClientID(0), queue: queue, action: action))
  }

  private static func message(_ number: UInt32) -> MessageID {
    MessageID(client: ClientID(9), sequence: number)
  }

  private static func delivery(_ number: UInt32, to session: UInt32 = 0, tag: UInt64 = 1) -> Event {
    let receipt = Receipt(
      session: SessionID(session), tag: tag, message: message(number), redelivered: false)
    return .delivered(Delivery(queue: queue, receipt: receipt))
  }

  private func killAtTenSeconds() throws -> (EditedRun, FaultEffects) {
    let steps = "[{at: 10s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}]"
    let run = try EditedRun(.quorum, "tail: 10s\nsteps: " + steps)
    return (run, try #require(try run.result().run.timeline.effects))
  }
}
