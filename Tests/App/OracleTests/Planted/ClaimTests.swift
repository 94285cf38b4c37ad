import Environment
import Harness
import Judging
import Operations
import Planning
import Testing

/// A claim applies wherever no failure reached the queue, whose leader is n1.
@Suite struct ClaimTests {
  enum Anomaly: CaseIterable {
    case none, reversed, flaggedAndReversed, provenAcksReturn, unflaggedRepeat, staleEmpty,
      overPrefetch
  }

  enum Occasion: CaseIterable {
    case before, during, longAfter, duringLossOfFollower, longAfterPartition
  }

  private static let first = MessageID(client: ClientID(0), sequence: 0)

  @Test(arguments: Anomaly.allCases, Occasion.allCases)
  func aViolationCountsUnlessAFailureReachedIt(anomaly: Anomaly, occasion: Occasion) throws {
    for kind in [QueueKind.plain, .mirrored, .quorum] {
      let queue = try judge(anomaly, occasion, kind)
      #expect(queue.violates(.linearizableFIFO) == (anomaly != .none), "\(kind)")
      let isReached = occasion == .during || occasion == .longAfterPartition && kind == .mirrored
      let counts = anomaly != .none && (kind == .quorum || !isReached)
      #expect((queue.verdict == .invalid) == counts, "\(kind)")
    }
  }

  /// A lost session explains a flag only until the queue has noticed the loss.
  @Test(arguments: [(1, false), (20, true)])
  func aLostSessionHoldsNothingLater(seconds: Int, isViolated: Bool) throws {
    var script = Script(.quorum)
    script.add(
      .broker(BrokerEvent(kind: .nodeState, node: NodeID(1), evidence: .node(NodeState()))))
    script.call(.consume(prefetch: 50), by: 0, .accepted)
    script.add(.sessionLost(SessionID(0), reason: "reset"))
    script.now = script.now + .seconds(seconds)
    script.call(.publish(Self.first), by: 1, .confirmed)
    script.deliver(Self.first, isFlagged: true, .ack)
    #expect(try script.finish().violates(.linearizableFIFO) == isViolated)
  }

  @Test func aLaterFailureDoesNotExcuseAnEmptyAnswer() throws {
    var script = Script(.mirrored)
    script.call(.publish(Self.first), by: 0, .confirmed)
    script.call(.get, by: 1, .empty)
    script.now = script.now + .seconds(10)
    script.restart(NodeID(1))
    script.call(.consume(prefetch: 1), by: 1, .accepted)
    script.deliver(Self.first, isFlagged: false, .ack)
    #expect(try script.finish().decides(.linearizableBag))
  }

  @Test func aMessageIsOvertakenWhenTheFirstLaterOneArrives() throws {
    var script = Script(.mirrored)
    let messages = (0..<3).map { MessageID(client: ClientID(0), sequence: $0) }
    for message in messages { script.call(.publish(message), by: 0, .confirmed) }
    script.call(.consume(prefetch: 1), by: 1, .accepted)
    script.deliver(messages[1], isFlagged: false, .ack)
    script.now = script.now + .seconds(10)
    script.restart(NodeID(1))
    for place in [2, 0] { script.deliver(messages[place], isFlagged: false, .ack) }
    #expect(try script.finish().decides(.linearizableFIFO))
  }

  /// The old subscription's last deliveries can be read together with the answer to its cancel.
  @Test(arguments: [(2, false), (3, true)])
  func aReplacedSubscriptionExplainsOnePrefetch(count: UInt32, isViolated: Bool) throws {
    var script = Script(.quorum)
    let messages = (0..<count).map { MessageID(client: ClientID(0), sequence: $0) }
    for message in messages { script.call(.publish(message), by: 0, .confirmed) }
    script.call(.consume(prefetch: 1), by: 1, .accepted)
    script.call(.cancel, by: 1, .accepted)
    script.tick = .zero
    script.call(.consume(prefetch: 1), by: 1, .accepted)
    for message in messages { script.deliver(message, isFlagged: false, nil) }
    script.tick = .milliseconds(1)
    #expect(try script.finish().violates(.linearizableFIFO) == isViolated)
  }

  @Test(arguments: [true, false])
  func aLeaderElectedAfterABootMayReleaseOnePrefetch(hasBooted: Bool) throws {
    for repeats in [1, 3] {
      var script = Script(.quorum)
      script.call(.publish(Self.first), by: 0, .confirmed)
      script.call(.consume(prefetch: 1), by: 1, .accepted)
      if hasBooted { script.restart(NodeID(3)) }
      script.add(.broker(BrokerEvent(kind: .leader, node: NodeID(3), queue: QueueID(0))))
      for number in 0...repeats { script.deliver(Self.first, isFlagged: number > 0, .ack) }
      #expect(try script.finish().violates(.linearizableFIFO) == (!hasBooted || repeats > 1))
    }
  }

  @Test(arguments: [true, false]) func onlyALostSessionMayReadAfterTheAck(isLost: Bool) throws {
    var script = Script(.quorum)
    script.call(.publish(Self.first), by: 0, .confirmed)
    script.deliver(Self.first, isFlagged: true, .ack)
    let late = Receipt(session: SessionID(0), tag: 1, message: Self.first, redelivered: false)
    script.add(
      .broker(BrokerEvent(kind: .nodeState, node: NodeID(1), evidence: .node(NodeState()))))
    script.add(.delivered(Delivery(queue: QueueID(0), receipt: late)))
    if isLost { script.add(.sessionLost(SessionID(0), reason: "reset")) }
    #expect(try script.finish().violates(.noResurrection) == !isLost)
  }

  @Test func aSessionCanEndWithoutItsClientNoticing() throws {
    for (node, isViolated) in [(NodeID(2), false), (NodeID(3), true)] {
      var script = Script(.quorum)
      script.play(.none)
      script.restart(node)
      let receipt = Receipt(
        session: SessionID(0), tag: 1, message: MessageID(client: ClientID(0), sequence: 19),
        redelivered: true)
      script.add(.delivered(Delivery(queue: QueueID(0), receipt: receipt)))
      #expect(try script.finish().violates(.linearizableFIFO) == isViolated)
    }
  }

  @Test func theReleasedGuaranteesReportWhatTheSpecificationFinds() throws {
    #expect(try judge(.provenAcksReturn, .during, .quorum).violates(.noResurrection))
    let mirrored = try judge(.flaggedAndReversed, .during, .mirrored)
    #expect(mirrored.violates(.channelOrder) && mirrored.count(.outOfOrder) ?? 0 >= 15)
  }

  @Test(arguments: [
    (Anomaly.staleEmpty, Guarantee.linearizableBag), (.reversed, .channelOrder),
    (.unflaggedRepeat, .flaggedRedelivery),
  ])
  func aWaiverCoversTheImpliedClaims(anomaly: Anomaly, waived: Guarantee) throws {
    #expect(try judge(anomaly, .before, .mirrored, waiving: waived).verdict != .invalid)
    #expect(try judge(.provenAcksReturn, .before, .mirrored, waiving: waived).verdict == .invalid)
  }

  private func judge(
    _ anomaly: Anomaly, _ occasion: Occasion, _ kind: QueueKind, waiving waived: Guarantee? = nil
  ) throws -> QueueResult {
    var script = Script(kind)
    if occasion == .longAfterPartition {
      script.partition()
    } else if occasion != .before {
      script.restart(NodeID(occasion == .duringLossOfFollower ? 3 : 1))
    }
    if [.longAfter, .longAfterPartition].contains(occasion) {
      script.now = script.now + .seconds(600)
    }
    script.play(anomaly)
    if occasion == .before { script.restart(NodeID(1)) }
    script.add(.broker(BrokerEvent(kind: .drained, queue: QueueID(0))))
    script.add(.phase(.done))
    var plan = PlanOptions.demands(on: script.history.header)
    if let waived {
      plan.queues.apply(RequirementChange(kind: nil, guarantee: waived, isRequired: false))
    }
    var judge = try HistoryJudge(plan: plan, isPlanKnown: false, header: script.history.header)
    judge.observe(script.history.events.span)
    return judge.conclude().run.queues[0]
  }

  /// Client 0 publishes and client 1 consumes, each through the session of its number on n2.
  private struct Script {
    var history: History
    var now = Instant.zero
    var tick = Duration.milliseconds(1)
    private let queue = QueueID(0)
    private var operations: UInt32 = 0
    private var tag: UInt64 = 0

    init(_ kind: QueueKind) {
      let clients = [ClientRole.publisher, .consumer].enumerated().map {
        ClientDescription(id: ClientID(UInt32($0)), role: $1, node: NodeID(2), queue: QueueID(0))
      }
      let header = HistoryHeader(
        name: "claims", seed: 1, system: "rabbitmq 3.13.7", originUnixNanoseconds: 0,
        nodes: [NodeID(1), NodeID(2), NodeID(3)],
        queues: [QueueDescription(id: queue, name: "q", kind: kind)], clients: clients)
      history = History(header: header, events: [])
      add(.phase(.load))
      add(.broker(BrokerEvent(kind: .leader, node: NodeID(1), queue: queue)))
      for client in clients {
        add(
          .sessionOpened(
            .init(session: SessionID(client.id.rawValue), client: client.id, node: client.node)))
      }
    }

    mutating func add(_ event: Event) {
      now = now + tick
      history.events.append(TimedEvent(at: now, event))
    }

    mutating func restart(_ node: NodeID) {
      for stage in [FaultStage.began, .proved] {
        add(
          .fault(
            FaultEvent(fault: FaultID(0), name: "restart", stage: stage, nodes: [node], detail: ""))
        )
      }
    }

    /// Under `ignore`, Mnesia reports a partition for good.
    mutating func partition() {
      var state = NodeState()
      state.partitioned = [NodeID(3)]
      add(.broker(BrokerEvent(kind: .nodeState, node: NodeID(1), evidence: .node(state))))
    }

    mutating func play(_ anomaly: Anomaly) {
      let messages = (0..<20).map { MessageID(client: ClientID(0), sequence: $0) }
      for message in messages { call(.publish(message), by: 0, .confirmed) }
      if anomaly == .staleEmpty { call(.get, by: 1, .empty) }
      call(.consume(prefetch: 1), by: 1, .accepted)
      if anomaly == .overPrefetch {
        for _ in 0..<20 {
          call(.cancel, by: 1, .accepted); call(.consume(prefetch: 1), by: 1, .accepted)
        }
        for message in messages { deliver(message, isFlagged: false, nil) }
        return add(.settled(.init(session: SessionID(1), tag: tag, multiple: true, kind: .ack)))
      }
      if anomaly == .unflaggedRepeat { deliver(messages[0], isFlagged: false, .requeue) }
      for message in [.reversed, .flaggedAndReversed].contains(anomaly)
        ? messages.reversed() : messages
      {
        deliver(message, isFlagged: anomaly == .flaggedAndReversed, .ack)
      }
      for message in messages.prefix(anomaly == .provenAcksReturn ? 5 : 0) {
        deliver(message, isFlagged: true, .ack)
      }
    }

    mutating func finish() throws -> QueueResult {
      add(.phase(.done))
      var judge = try HistoryJudge(
        plan: PlanOptions.demands(on: history.header), isPlanKnown: false, header: history.header)
      judge.observe(history.events.span)
      return judge.conclude().run.queues[0]
    }

    mutating func call(_ action: Action, by client: UInt32, _ answer: Answer) {
      let (operation, session) = (OperationID(operations), SessionID(client))
      operations += 1
      let sequence = client == 0 ? UInt64(operations) : 0
      add(
        .invoked(
          .init(operation: operation, client: ClientID(client), queue: queue, action: action)))
      add(.written(.init(operation: operation, session: session, sequence: sequence)))
      if client == 0 {
        add(.answered(.init(session: session, sequence: sequence, multiple: false, positive: true)))
      }
      add(.completed(operation, .ok(answer)))
    }

    mutating func deliver(_ message: MessageID, isFlagged: Bool, _ kind: SettlementKind?) {
      tag += 1
      let receipt = Receipt(
        session: SessionID(1), tag: tag, message: message, redelivered: isFlagged)
      add(.delivered(Delivery(queue: queue, receipt: receipt)))
      guard let kind else { return }
      add(.settled(.init(session: SessionID(1), tag: tag, multiple: false, kind: kind)))
    }
  }
}
