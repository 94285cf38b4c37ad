import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis
@testable import Exploration

/// An operator's delete, and the failures that it explains.
@Suite struct DeleteTests {
  private func time(_ second: Int) -> Instant { .zero + .seconds(second) }

  /// From 10 s to 20 s.
  private func declaration(endingWith outcome: ChurnOperation.Stage) -> [TimedEvent] {
    [(10, ChurnOperation.Stage.invoke), (20, outcome)].map { second, stage in
      let event = BrokerEvent(.declare, number: 0, stage: stage, on: NodeID(1), of: QueueID(0))
      return TimedEvent(at: time(second), .broker(event))
    }
  }

  @Test(arguments: [ChurnOperation.Stage.ok, .fail, .info])
  func onlyTheEndOfADeclarationWithoutAnAnswerIsARollback(outcome: ChurnOperation.Stage) {
    let events = declaration(endingWith: outcome)
    let periods = OperatorOutages.rollbacks(of: QueueID(0), in: events)
    #expect(periods == (outcome == .info ? [time(18)...time(22)] : []))
  }

  /// A node starts a missing member at 30 s.
  @Test(
    arguments: [
      (.info, [5, 50], true), (.ok, [5, 50], false), (.fail, [5, 50], false),
      (.info, [11, 50], false),
    ] as [(ChurnOperation.Stage, [Int], Bool)])
  func onlyADeclarationThatElectedNobodyLeavesItsQueueDown(
    outcome: ChurnOperation.Stage, elections: [Int], isDown: Bool
  ) {
    let events = declaration(endingWith: outcome)
    let lines =
      elections.map { (at: time($0), line: "candidate -> leader in term: 1") }
      + [(at: time(30), line: "configured member was not found on this node")]
    let outages = OperatorOutages.interruptedDeclares(
      of: QueueID(0), in: events, log: lines.sorted { $0.at < $1.at })
    #expect(outages == (isDown ? [time(30)...time(50)] : []))
  }

  /// The queue has three members, and is declared at 10 s and at 40 s.
  @Test(
    arguments: [
      (10_200, [1, 2], 20, true), (10_200, [1, 1], 20, false), (12_000, [1, 2], 20, false),
      (9_000, [1, 2], 20, false), (10_200, [1, 2], 5, false), (10_200, [1, 2], 45, false),
    ] as [(Int, [UInt32], Int, Bool)])
  func aQueueForgetsItsLogOnlyIfMostMembersAreKilledWhileNew(
    killed: Int, nodes: [UInt32], restarted: Int, isForgotten: Bool
  ) throws {
    let run = try EditedRun(
      .quorum, "steps: [{at: 10s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}]")
    let kills = try #require(try run.result().run.timeline.effects).only([.nodeKilled])
    let kill = try #require(kills.incidents.first).from
    func time(_ second: Int) -> Instant { kill + .milliseconds(second * 1000 - killed) }
    let events = [10, 40].map { second in
      let event = BrokerEvent(.declare, number: 0, stage: .ok, on: NodeID(1), of: QueueID(0))
      return TimedEvent(at: time(second), .broker(event))
    }
    let log = nodes.map {
      (at: time(restarted), node: NodeID($0), line: "was not found on this node")
    }
    let lives = OperatorOutages.unsavedDeclares(
      of: QueueID(0), members: 3, in: events, kills: kills, log: log)
    #expect(lives == (isForgotten ? [time(10)..<time(40)] : []))
  }

  @Test(
    arguments: [
      ([("q", "[{n3}]")], true), ([("q", "[{n3}]"), ("q", "[]")], false),
      ([("q", "[]"), ("q.dead", "[{n3}]")], false), ([], false),
    ] as [([(String, String)], Bool)])
  func onlyAQueuesOwnLastStartCanLeaveItWithoutAMember(
    starts: [(String, String)], isIncomplete: Bool
  ) {
    let log = starts.map {
      "ra: started cluster '%2F_\($0)' with 3 servers. failed to start: \($1)"
    }
    #expect(OperatorOutages.startedIncompletely("q", log: log) == isIncomplete)
  }

  private static let getFailed = "541 INTERNAL_ERROR: Cannot get a message from queue 'q'"
  private static let crash = "{case_clause,{error,{shutdown,delete}}} '%2F_q'"

  private func witness(_ text: String, at second: Int) -> Witness {
    Witness(message: nil, operations: [], from: time(second), to: time(second), text: "\(text)")
  }

  /// The queue is deleted from 10 s to 17 s. The client is on n1.
  @Test(
    arguments: [
      (12, getFailed, "", 1, true), (5, getFailed, "", 1, false), (30, getFailed, "", 1, false),
      (12, "541", "", 1, false), (12, "541", crash, 1, true), (12, "541", crash, 2, false),
      (30, "541", crash, 1, true), (30, "541", crash, 2, false), (5, "541", crash, 1, false),
      (30, "541", crash.replacing("_q", with: "_other"), 1, false),
      (30, "541", crash.replacing("{shutdown,delete}", with: "badarg"), 1, false),
    ] as [(Int, String, String, UInt32, Bool)])
  func anInternalErrorNeedsTheDeleteInItsTextOrLog(
    second: Int, text: String, logged: String, node: UInt32, isExplained: Bool
  ) {
    let deletes = DeleteErrors(
      periods: [time(10)...time(17)], log: [(time(second), NodeID(node), logged)])
    #expect(deletes.explain(witness(text, at: second), on: NodeID(1), of: "q") == isExplained)
  }

  @Test(arguments: [
    (12, "was never acked or nacked", true), (20, "was never acked or nacked", false),
    (12, "was acked twice", false),
  ])
  func onlyAPublishDuringADeleteMayGoUnanswered(second: Int, text: String, isExplained: Bool) {
    let deletes = DeleteErrors(periods: [time(10)...time(17)], log: [])
    #expect(deletes.explain(skipped: witness(text, at: second)) == isExplained)
  }

  /// The queue is deleted from 10 s to 17 s, and the publisher gets a last nack at 30 s.
  @Test(
    arguments: [
      (12, nil, nil, true), (12, 15, nil, true), (5, nil, nil, false), (20, nil, nil, false),
      (12, 20, nil, false), (12, nil, 20, false),
    ] as [(Int, Int?, Int?, Bool)])
  func onlyAChannelWithNacksSinceADeleteIsBlocked(
    nack: Int, confirm: Int?, reconnection: Int?, isBlocked: Bool
  ) {
    let client = ClientID(0)
    let answers: [(Int?, Outcome)] = [
      (nack, .info(.nacked)), (confirm, .ok(.confirmed)), (30, .info(.nacked)),
    ]
    var events = answers.flatMap { second, outcome -> [TimedEvent] in
      guard let second else { return [] }
      let call = Invocation(
        operation: OperationID(UInt32(second)), client: client, queue: QueueID(0),
        action: .publish(MessageID(client: client, sequence: UInt32(second))))
      return [Event.invoked(call), .completed(call.operation, outcome)].map {
        TimedEvent(at: time(second), $0)
      }
    }
    if let reconnection {
      let opening = SessionOpening(session: SessionID(1), client: client, node: NodeID(1))
      events.append(TimedEvent(at: time(reconnection), .sessionOpened(opening)))
    }
    let blocked = BlockedPublishers(of: QueueID(0), in: events, since: [time(10)...time(17)])
    #expect(blocked.messages.contains(MessageID(client: client, sequence: 30)) == isBlocked)
  }

  /// The stall is that of client 0. Client 1 always subscribes during the delete.
  @Test(
    arguments: [
      (.noConfirms, 12, [], true), (.noConfirms, 20, [12], false), (.noDeliveries, 20, [12], true),
      (.noDeliveries, 20, [5], false), (.noDeliveries, 20, [12, 19], false),
    ] as [(LivenessSymptom, Int, [Int], Bool)])
  func onlyAClientThatCameDuringADeleteMayStall(
    symptom: LivenessSymptom, second: Int, subscriptions: [Int], isExplained: Bool
  ) {
    var stall = witness("", at: second)
    (stall.symptom, stall.client) = (symptom, ClientID(0))
    let events = (subscriptions.map { ($0, ClientID(0)) } + [(12, ClientID(1))]).map { at, client in
      let call = Invocation(
        operation: OperationID(0), client: client, queue: QueueID(0), action: .consume(prefetch: 1))
      return TimedEvent(at: time(at), .invoked(call))
    }
    let deletes = DeleteErrors(periods: [time(10)...time(17)], log: [])
    #expect(deletes.explain(stall: stall, in: events) == isExplained)
  }

  @Test func aDeleteThatFailsIsRepeatedBeforeTheDeclare() throws {
    let workload = "workload: {name: combined, set: {redeclares: 8s}}\ntail: 20s\n"
    let calm = try EditedRun(.quorum, workload + "steps: []")
    let first = try #require(actions(in: calm).first)
    let at = (first.at - calm.time(0)).nanoseconds / 1_000_000 + 2
    let target = "target: \(try #require(first.node))"
    let run = try EditedRun(
      .quorum,
      workload + "steps: [{at: \(at)ms, fault: kill, \(target)}, "
        + "{after: 40s, fault: start, \(target)}]")
    let deletes = actions(in: run).prefix { $0.action == .delete }.filter { $0.stage != .invoke }
    #expect(deletes.count > 1 && deletes.last?.stage == .ok)
    #expect(actions(in: run).contains { $0.action == .declare && $0.stage == .ok })
    #expect(try run.result().verdict != .invalid)
  }

  private func actions(in run: EditedRun)
    -> [(at: Instant, node: NodeID?, action: OperatorAction, stage: ChurnOperation.Stage)]
  {
    run.history.events.compactMap { timed in
      guard case .broker(let seen) = timed.event, case .churn(let operation)? = seen.evidence,
        let action = operation.byOperator?.action
      else { return nil }
      return (timed.at, seen.node, action, operation.stage)
    }
  }
}
