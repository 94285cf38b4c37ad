import Environment
import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

/// What is tried while a fault is in force: without it the fault put nothing to the test.
@Suite struct FaultTrafficTests {
  private static let queue = QueueID(0)
  private static let header = HistoryHeader(
    name: "traffic", seed: 1, system: "simulated 1", originUnixNanoseconds: 0,
    nodes: [NodeID(1), NodeID(2)],
    queues: [QueueDescription(id: queue, name: "q", kind: .quorum)],
    clients: [
      ClientDescription(id: ClientID(0), role: .publisher, node: NodeID(1), queue: queue),
      ClientDescription(id: ClientID(1), role: .consumer, node: NodeID(2), queue: queue),
    ])

  private static func fault(
    _ id: UInt32, _ name: String, _ stage: FaultStage, _ node: UInt32 = 1
  ) -> Event {
    .fault(
      FaultEvent(fault: FaultID(id), name: name, stage: stage, nodes: [NodeID(node)], detail: ""))
  }

  private static func invoked(_ operation: UInt32) -> Event {
    .invoked(
      Invocation(
        operation: OperationID(operation), client: ClientID(0), queue: queue,
        action: .publish(MessageID(client: ClientID(0), sequence: operation))))
  }

  private static func ended(_ operation: UInt32) -> Event {
    .completed(OperationID(operation), .ok(.confirmed))
  }

  private static func delivered(_ tag: UInt64, _ message: UInt32) -> Event {
    .delivered(
      Delivery(
        queue: queue,
        receipt: Receipt(
          session: SessionID(1), tag: tag,
          message: MessageID(client: ClientID(0), sequence: message), redelivered: false)))
  }

  private static func acked(_ tag: UInt64) -> Event {
    .settled(Settlement(session: SessionID(1), tag: tag, multiple: false, kind: .ack))
  }

  /// The traffic of events at these seconds, after both sessions were opened.
  private func traffic(_ events: [(Int, Event)]) -> [FaultTraffic] {
    var tracker = FaultTrafficTracker(header: Self.header)
    let sessions = (0...1).map { client in
      TimedEvent(
        at: .zero,
        .sessionOpened(
          SessionOpening(
            session: SessionID(client), client: ClientID(client), node: NodeID(client + 1))))
    }
    let all = sessions + events.map { TimedEvent(at: .zero + .milliseconds($0.0), $0.1) }
    tracker.observe(all.span, ends: [:])
    return tracker.conclude()
  }

  private func counts(_ events: [(Int, Event)]) -> [[Int]] {
    traffic(events).map { fault in
      fault.queues.flatMap { [$0.publishes, $0.deliveries] }
    }
  }

  /// What was unanswered when it began counts, and what began until it was undone; answers do not
  /// matter.
  @Test func aLastingFaultIsInForceUntilItIsUndone() {
    let kill: [(Int, Event)] = [
      (1, Self.invoked(0)), (2, Self.ended(0)), (3, Self.invoked(1)),
      (10, Self.fault(0, "kill", .began)), (11, Self.fault(0, "kill", .proved)),
      (20, Self.invoked(2)), (30, Self.fault(1, "start", .began)), (31, Self.invoked(3)),
      (40, Self.fault(1, "start", .proved)), (50, Self.invoked(4)),
    ]
    #expect(counts(kill) == [[3, 0]])
    // A node that is not started again stays away.
    #expect(counts(Array(kill.prefix(6)) + [(9_000, Self.invoked(4))]) == [[3, 0]])
    // Another node's start ends nothing.
    let other = kill.map { at, event in
      at == 40 ? (at, Self.fault(1, "start", .proved, 2)) : (at, event)
    }
    #expect(counts(other) == [[4, 0]])
  }

  @Test func whatIsOverAtOnceCountsForASecondMore() {
    let reset: [(Int, Event)] = [
      (1, Self.invoked(0)), (10, Self.fault(0, "transfer-leader", .began)),
      (20, Self.fault(0, "transfer-leader", .proved)), (1_020, Self.invoked(1)),
      (1_021, Self.invoked(2)),
    ]
    #expect(counts(reset) == [[2, 0]])
  }

  /// Consumers on other nodes do not notice that connections of this one are reset.
  @Test func aFaultOfConnectionsReachesTheClientsOfItsNodes() {
    for (name, node, expected) in [
      ("reset-clients", 1 as UInt32, [1, 0]), ("reset-clients", 2, [0, 1]),
      ("cut-clients", 1, [1, 0]), ("kill", 1, [1, 1]),
    ] {
      #expect(
        counts([
          (1, Self.invoked(0)), (2, Self.delivered(1, 0)),
          (10, Self.fault(0, name, .began, node)), (11, Self.fault(0, name, .proved, node)),
        ]) == [expected], "\(name) \(node)")
    }
  }

  /// A message that a consumer holds is at stake, one that it has settled is not.
  @Test func whatConsumersHoldIsTraffic() {
    let held: [(Int, Event)] = [
      (1, Self.invoked(0)), (2, Self.ended(0)), (3, Self.delivered(1, 0)),
    ]
    let kill: [(Int, Event)] = [
      (10, Self.fault(0, "kill", .began)), (11, Self.fault(0, "kill", .proved)),
    ]
    #expect(counts(held + kill) == [[0, 1]])
    #expect(counts(held + [(4, Self.acked(1))] + kill) == [[0, 0]])
    let lost: [(Int, Event)] = [(4, .sessionLost(SessionID(1), reason: "gone"))]
    #expect(counts(held + lost + kill) == [[0, 0]])
    // What comes in the drain came after the fault.
    let drain: [(Int, Event)] = [(20, .phase(.drain)), (21, Self.delivered(2, 0))]
    #expect(counts(held + [(4, Self.acked(1))] + kill + drain) == [[0, 0]])
  }

  @Test func stepsThatOnlyUndoOthersNeedNoTraffic() {
    #expect(
      traffic([(1, Self.fault(0, "heal", .began)), (2, Self.fault(0, "heal", .proved))]).isEmpty)
  }

  @Test func aBrokerThatRepeatsATagBreaksNothing() {
    let events: [(Int, Event)] = [
      (1, Self.delivered(5, 0)), (2, Self.delivered(5, 1)), (3, Self.delivered(2, 2)),
      (4, Self.acked(2)), (5, Self.acked(5)), (6, Self.acked(5)),
      (10, Self.fault(0, "kill", .began)), (11, Self.fault(0, "kill", .proved)),
    ]
    #expect(counts(events) == [[0, 0]])
  }

  /// Of a judgement what held is not exercised then; what was violated stands.
  @Test func withoutTrafficNothingHolds() throws {
    var run = RunJudgement(
      queues: [
        SampleResult.queue(
          0, .quorum, required: [.integrity],
          findings: [
            SampleResult.finding(0, .integrity, .held),
            SampleResult.finding(0, .prefetch, .violated, violations: 1),
            SampleResult.finding(0, .cleanLogs, .unknown("why")),
          ], [])
      ], schedule: PlannedSchedule(name: "s", steps: []), timeline: RunTimeline())
    run.require([
      FaultTraffic(
        fault: FaultID(2), name: "kill",
        queues: [QueueTraffic(queue: QueueID(0), publishes: 0, deliveries: 0)])
    ])
    let names = run.queues[0].findings.map(\.judgement.name)
    #expect(names == ["not exercised", "violated", "unknown"])
    #expect(run.verdict == .unknown)
    #expect(run.queues[0].findings[0].judgement.reason.hasPrefix("fault 2 (kill) saw no traffic"))
    #expect(run.queuesWithoutTraffic(of: FaultID(2)).count == 1)
    #expect(run.queuesWithoutTraffic(of: FaultID(1)).isEmpty)
  }

  @Test(arguments: [
    ("kill", FaultStage.proved, 1, true), ("kill", .proved, 0, false),
    ("kill", .superseded, 1, false), ("kill", .skipped, 0, false),
    ("cut-clients", .proved, 1, true), ("cut-clients", .proved, 0, false),
  ])
  func someOptionalFaultMustBeVerifiedAndMeetTraffic(
    name: String, stage: FaultStage, publishes: Int, isValid: Bool
  ) {
    var step = PlannedStep(id: FaultID(0), at: .zero, name: name, target: "n1")
    step.isOptional = true
    var timeline = RunTimeline()
    let event = FaultEvent(fault: step.id, name: name, stage: stage, nodes: [], detail: "")
    timeline.faults = [FaultRecord(at: .zero, event)]
    let held = SampleResult.finding(0, .integrity, .held)
    var run = RunJudgement(
      queues: [SampleResult.queue(0, .quorum, required: [.integrity], findings: [held], [])],
      schedule: PlannedSchedule(name: "s", steps: [step]), timeline: timeline)
    let met = QueueTraffic(queue: Self.queue, publishes: publishes, deliveries: 0)
    run.require(stage == .skipped ? [] : [FaultTraffic(fault: step.id, name: name, queues: [met])])
    #expect(run.verdict == (isValid ? .valid : .unknown))
  }

  @Test(arguments: [
    ("restart", "restart", true, true), ("restart", "restart", false, false),
    ("restart", "reset-clients", true, false), ("kill-program", "kill-program", true, false),
  ])
  func aFaultBetweenBurstsNeedsOneOfItsKindWithTraffic(
    idle: String, busy: String, comparesFlows: Bool, isTested: Bool
  ) {
    var timeline = RunTimeline()
    timeline.effects = comparesFlows ? FaultEffects() : nil
    var run = RunJudgement(
      queues: [], schedule: PlannedSchedule(name: "s", steps: []), timeline: timeline)
    run.traffic = [(idle, 0), (busy, 1)].map { name, publishes in
      FaultTraffic(
        fault: FaultID(.init(publishes)), name: name,
        queues: [QueueTraffic(queue: Self.queue, publishes: publishes, deliveries: 0)])
    }
    #expect(run.traffic.map(run.isTested) == [isTested, true])
  }
}
