import Environment
import Harness
import Operations
import Scans
import Testing

@testable import Checkers

/// Histories of one churned queue, written operation by operation.
@Suite struct QueueLifecycleTests {
  enum Line: Sendable {
    /// An invocation and its completion.
    case call(ChurnOperation.Function, ChurnOperation.Stage, Int?)
    case fault(String, node: UInt32 = 1)
    case drain(isHealthy: Bool)
  }

  struct Case: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var lines: [Line]
    var verdict: Verdict
    var audited: Int

    init(_ name: String, _ parts: [[Line]], _ verdict: Verdict, audited: Int) {
      testDescription = name
      lines = Array(parts.joined())
      self.verdict = verdict
      self.audited = audited
    }
  }

  private static let filled: [Line] = [.call(.declare, .ok, nil), .call(.publish, .ok, 0)]
  private static let deleted: [Line] = [.call(.delete, .ok, nil)]
  private static let drained: [Line] = [.drain(isHealthy: true)]
  private static let partition: [Line] = [.fault("isolate")]
  private static let absent: [Line] = [.call(.probe, .returned, 1)]
  private static let intact: [Line] = [
    .call(.probe, .ok, 1), .call(.get, .ok, 0), .call(.get, .ok, 1), .call(.get, .empty, nil),
    .call(.delete, .ok, nil),
  ]
  private static let empty: [Line] = [
    .call(.probe, .ok, 1), .call(.get, .ok, 1), .call(.get, .empty, nil), .call(.delete, .ok, nil),
  ]
  private static let maybeDeleted: [Line] = [.call(.delete, .info, nil)]
  private static let unsentDelete: [Line] = [.call(.delete, .fail, nil)]
  private static let maybeDeclared: [Line] = [.call(.declare, .info, nil)]
  private static let transient: [Line] = [.call(.declareTransient, .ok, nil)]
  private static let unconfirmed: [Line] = [.call(.declare, .ok, nil), .call(.publish, .info, 0)]
  private static let lostGet: [Line] = [
    .call(.probe, .ok, 2), .call(.get, .info, nil), .call(.get, .ok, 2),
  ]
  private static let earlyEmpty: [Line] = [.call(.probe, .ok, 1), .call(.get, .empty, nil)]
  private static let unhealthy: [Line] = [.drain(isHealthy: false)]
  private static let kill: [Line] = [.fault("kill")]
  private static let wipe: [Line] = [.fault("wipe")]

  static let cases: [Case] = [
    Case("kept", [filled, kill, drained, intact], .valid, audited: 1),
    Case("deleted", [filled, deleted, drained, absent], .valid, audited: 1),
    Case("unconfirmed message", [unconfirmed, drained, empty], .valid, audited: 1),
    Case("vanished", [filled, kill, drained, absent], .invalid, audited: 1),
    Case("lost message", [filled, drained, empty], .invalid, audited: 1),
    Case("came back", [filled, deleted, drained, intact], .invalid, audited: 1),
    Case("delete not sent", [filled, unsentDelete, drained, absent], .invalid, audited: 1),
    Case(
      "declared before a partition", [filled, partition, drained, absent], .invalid, audited: 1),
    Case("declared in a partition", [partition, filled, drained, absent], .unknown, audited: 0),
    Case(
      "deleted in a partition", [filled, partition, deleted, drained, intact], .unknown,
      audited: 0),
    Case("indeterminate delete", [filled, maybeDeleted, drained, absent], .unknown, audited: 0),
    Case("indeterminate declare", [maybeDeclared, drained, absent], .unknown, audited: 0),
    Case("transient", [transient, kill, drained, absent], .unknown, audited: 0),
    Case("indeterminate get", [filled, drained, lostGet, empty], .unknown, audited: 0),
    Case("empty before the probe", [filled, drained, earlyEmpty], .unknown, audited: 0),
    Case("unhealthy cluster", [filled, kill, unhealthy, absent], .unknown, audited: 0),
    Case("wiped node", [filled, wipe, drained, absent], .unknown, audited: 0),
  ]

  @Test(arguments: cases) func verdictFollowsFromTheAudit(example: Case) throws {
    let finding = try #require(try Self.findings(example.lines, queue: "q.churn").first)
    #expect(finding.judgement.verdict == example.verdict)
    #expect(finding.exercises == [Exercise(.auditedQueues, example.audited)])
    #expect(finding.witnesses.count == (example.verdict == .invalid ? 1 : 0))
  }

  @Test func otherQueuesGetNoFinding() throws {
    #expect(try Self.findings(Self.drained, queue: "q").isEmpty)
  }

  private static let transientFilled = transient + [Line.call(.publish, .ok, 0)]
  private static let confirmedLate = unconfirmed + [Line.call(.publish, .ok, 0)]

  static let placements: [([[Line]], QueueAccount.Placement?)] = [
    ([filled, kill, drained, intact], nil),
    ([filled, drained, empty], .lost),
    ([confirmedLate, drained, empty], .lost),
    ([filled, kill, drained, absent], .lost),
    ([filled, unsentDelete, drained, absent], .lost),
    ([partition, filled, drained, empty], .lost),
    ([transientFilled, kill, drained, empty], .lost),
    ([filled, deleted, drained, absent], .dropped(.deletedQueue)),
    ([filled, maybeDeleted, drained, absent], .dropped(.deletedQueue)),
    ([filled, maybeDeleted, drained, empty], .unaccounted(.possiblyDropped(.deletedQueue))),
    ([transientFilled, kill, drained, absent], .dropped(.transientQueue)),
    ([transientFilled, drained, absent], .unaccounted(.possiblyDropped(.transientQueue))),
    (
      [transientFilled, [.fault("kill", node: 2)], drained, absent],
      .unaccounted(.possiblyDropped(.transientQueue))
    ),
    ([partition, filled, drained, absent], .unaccounted(.possiblyDropped(.undoneDeclare))),
    ([filled, wipe, drained, absent], .unaccounted(.possiblyDropped(.destroyedReplicas))),
    ([filled, drained, lostGet, empty], .unaccounted(.possiblyTaken)),
    ([filled, kill, unhealthy, absent], .unaccounted(.notDrained)),
    ([filled, drained], .unaccounted(.notDrained)),
  ]

  @Test(arguments: placements)
  func aConfirmedMessageIsPlaced(parts: [[Line]], placement: QueueAccount.Placement?) throws {
    let report = Self.ledger(Array(parts.joined()), queue: "q.churn")
    let account = try #require(report.accounts.first)
    #expect(account.missing.map(\.placement) == [placement].compactMap(\.self))
    #expect(report.measure(.confirmed, of: QueueID(0)) == .count(1))
    #expect(report.measure(.lost, of: QueueID(0)) == .count(placement == .lost ? 1 : 0))
    let isViolated = report.finding(.atLeastOnce, of: QueueID(0))?.judgement == .violated
    #expect(isViolated == (placement == .lost))
    try #require(report.totals.first).reconcile()
  }

  private static let secondInDoubt: [Line] = [.call(.publish, .info, 1)]
  private static func audit(finding messages: [Int]) -> [Line] {
    [.call(.probe, .ok, 2)] + messages.map { .call(.get, .ok, $0) } + [.call(.get, .empty, nil)]
  }

  /// Events are 1 ns apart, so the first message of these histories stays for about 10 ns.
  static let drops: [(DropPolicy, [Int], QueueAccount.Placement)] = [
    (DropPolicy(messageTTL: .nanoseconds(5)), [2], .dropped(.messageTTL)),
    (DropPolicy(messageTTL: .milliseconds(1)), [2], .unaccounted(.possiblyDropped(.messageTTL))),
    (DropPolicy(messageTTL: .seconds(1)), [2], .lost),
    (DropPolicy(maxLength: 2), [1, 2], .dropped(.lengthLimit)),
    (DropPolicy(maxLength: 2), [2], .unaccounted(.possiblyDropped(.lengthLimit))),
    (DropPolicy(maxLength: 3), [2], .lost),
    (DropPolicy(maxLengthBytes: 128), [1, 2], .dropped(.lengthLimit)),
    (DropPolicy(maxLengthBytes: 192), [1, 2], .lost),
  ]

  @Test(arguments: drops)
  func aDropNeedsToBeDue(policy: DropPolicy, found: [Int], placement: QueueAccount.Placement) {
    let lines = Self.filled + Self.secondInDoubt + Self.drained + Self.audit(finding: found)
    let allowance = QueueAllowance(queue: QueueID(0), policy: policy)
    #expect(Self.placed(lines, under: allowance) == [placement])
  }

  @Test func aFullQueueDropsOnlyItsOldestMessages() {
    let lines =
      Self.filled + [.call(.publish, .ok, 1)] + Self.drained + Self.audit(finding: [0, 2])
    let allowance = QueueAllowance(queue: QueueID(0), policy: DropPolicy(maxLength: 1))
    #expect(Self.placed(lines, under: allowance) == [.lost])
  }

  static let transientMessages: [([[Line]], QueueAccount.Placement)] = [
    ([filled, kill], .dropped(.transientMessages)),
    ([filled, partition], .lost),
    ([filled, partition, kill], .dropped(.transientMessages)),
    ([kill, filled], .unaccounted(.possiblyDropped(.transientMessages))),
    ([filled, [.fault("kill", node: 2)]], .lost),
    ([filled], .lost), ([filled, [.fault("crash-log-writer", node: 1)]], .lost),
  ]

  @Test(arguments: transientMessages)
  func aTransientMessageGoesOnlyWithItsNode(parts: [[Line]], placement: QueueAccount.Placement) {
    var allowance = QueueAllowance(queue: QueueID(0))
    allowance.isTransient = true
    let lines = parts.joined() + Self.drained + Self.empty
    #expect(Self.placed(lines, under: allowance) == [placement])
  }

  private static func placed(_ lines: [Line], under allowance: QueueAllowance)
    -> [QueueAccount.Placement]?
  {
    var criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .seconds(5))
    criteria.allowances = [allowance]
    let report = CheckerSuite.check(
      history(lines, queue: "q.churn"), criteria: criteria, checkers: [Ledger.self])
    return report.accounts.first?.missing.map(\.placement)
  }

  @Test func aConfirmedProbeThatNeverComesBackIsUnaccounted() {
    let lines = Self.filled + Self.drained + Self.audit(finding: [0])
    #expect(Self.ledger(lines, queue: "q.churn").accounts.first?.unaccounted == [.notDrained])
  }

  @Test func aConfirmThatNoCheckerPlacesIsUnaccounted() {
    let report = Self.ledger(Self.confirmedLate + Self.drained + Self.intact, queue: "q")
    #expect(report.accounts.first?.unaccounted == [.noRule])
    #expect(report.measure(.unaccounted, of: QueueID(0)) == .count(1))
    #expect(report.measure(.lateConfirms, of: QueueID(0)) == .count(1))
  }

  private static func ledger(_ lines: [Line], queue name: String) -> SuiteReport {
    let criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .seconds(5))
    return CheckerSuite.check(
      history(lines, queue: name), criteria: criteria, checkers: [Ledger.self])
  }

  private static func findings(_ lines: [Line], queue name: String) throws -> [Finding] {
    let criteria = Criteria(minimumConfirmed: 100, unavailabilityBound: .seconds(5))
    return try QueueLifecycle.check(history(lines, queue: name), criteria: criteria).findings
  }

  private static func history(_ lines: [Line], queue name: String) -> History {
    let header = HistoryHeader(
      name: "churn", seed: 1, system: "none", originUnixNanoseconds: 0, nodes: [NodeID(1)],
      queues: [QueueDescription(id: QueueID(0), name: name, kind: .plain)], clients: [])
    let all: [Event] = lines.flatMap { events(of: $0) } + [Event.phase(.done)]
    return History(
      header: header,
      events: all.enumerated().map { TimedEvent(at: Instant(nanoseconds: Int64($0)), $1) })
  }

  private static func events(of line: Line) -> [Event] {
    switch line {
    case .call(let function, let outcome, let message):
      return [ChurnOperation.Stage.invoke, outcome].map { stage -> Event in
        let operation = ChurnOperation(
          number: 0, function: function, stage: stage, message: message)
        return .broker(
          BrokerEvent(
            kind: .queueOperation, node: NodeID(1), queue: QueueID(0), evidence: .churn(operation)))
      }
    case .fault(let name, let node):
      let fault = FaultEvent(
        fault: FaultID(0), name: name, stage: .proved, nodes: [NodeID(node)], detail: "")
      return [.fault(fault)]
    case .drain(let isHealthy):
      return [.broker(BrokerEvent(kind: isHealthy ? .drained : .undrained, queue: QueueID(0)))]
    }
  }
}
