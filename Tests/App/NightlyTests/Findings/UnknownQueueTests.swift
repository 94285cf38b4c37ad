import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Nightly

/// A night reports a few unknown generated queues, and still counts their run.
@Suite struct UnknownQueueTests {
  private static let generated = "{name: combined, set: {failover: 1}}"
  private static let autoAck = "{workload: {name: combined, set: {auto-ack: 1}}}"
  private static let steps = """
    tail: 40s
    steps: [{at: 4s, fault: kill, target: n2}, {after: 2s, fault: start, target: n2}]
    """

  /// The first group has automatic acks, and loses a delivery before the kill.
  private func editedRun(besideQueues count: Int, of kind: QueueKind, first: String = autoAck)
    throws -> EditedRun
  {
    let others = Array(repeating: "{workload: {name: combined, set: {failover: 1}}}", count: count)
    let list = ([first] + others).joined(separator: ", ")
    var run = try EditedRun(kind, "groups: [\(list)]\n" + Self.steps, traffic: "")
    run.loseLastDelivery(to: NodeID(2), of: QueueID(0))
    return run
  }

  private func outcome(
    besideQueues count: Int, of kind: QueueKind = .quorum, first: String = autoAck
  )
    throws -> RunOutcome
  {
    let run = try editedRun(besideQueues: count, of: kind, first: first)
    return RunOutcome(try run.result(), isExpectationExplicit: false)
  }

  @Test(arguments: [(1, false), (3, true)])
  func atMostAQuarterMayBeUnknown(others: Int, isConclusive: Bool) throws {
    let outcome = try outcome(besideQueues: others)
    #expect(outcome.findings == [])
    #expect(outcome.verdict == .unknown && (outcome.inconclusive == nil) == isConclusive)
    #expect(outcome.scope?.generatedQueues == others + 1)
    #expect(outcome.scope?.unknownQueues.map(\.name) == ["stoat.edited.quorum"])
  }

  @Test(arguments: [(0, false), (1, true)])
  func queuesWithoutTracesNeedOneThatIsDecided(others: Int, isConclusive: Bool) throws {
    let outcome = try outcome(besideQueues: others, of: .mirrored)
    #expect(outcome.verdict == .unknown && (outcome.inconclusive == nil) == isConclusive)
  }

  /// The planted loss is long after the failure, so automatic acks cannot have caused it.
  @Test(arguments: [QueueKind.quorum, .mirrored])
  func aLossBesideAnUnknownQueueStillFails(kind: QueueKind) throws {
    var run = try editedRun(besideQueues: 3, of: kind)
    #expect(RunOutcome(try run.result(), isExpectationExplicit: false).inconclusive == nil)
    #expect(run.lose(at: 42) > 0)
    let result = try run.result()
    let outcome = RunOutcome(result, isExpectationExplicit: false)
    #expect(outcome.findings.map(\.signature.guarantee).contains(Guarantee.atLeastOnce.rawValue))
    #expect(outcome.verdict == .invalid && result.run.queues[0].violates(.atLeastOnce))
  }

  @Test func aLossBesideAQueueThatCannotDrainStillFails() throws {
    let groups = "groups: [{workload: queue}, {workload: {name: combined, set: {failover: 1}}}]\n"
    var run = try EditedRun(.quorum, groups + Self.steps, traffic: "")
    #expect(run.lose(at: 42) > 0)
    var result = try run.result()
    result.run.queues[0].leaveUndrained(violating: .eventualDrain)
    let outcome = RunOutcome(result, isExpectationExplicit: false)
    #expect(outcome.findings.map(\.signature.guarantee).contains(Guarantee.atLeastOnce.rawValue))
    #expect(outcome.verdict == .invalid)
    let text = try summary(of: result).markdown
    #expect(text.contains("7 confirmed messages in 1 other queue are unaccounted for"))
  }

  @Test func dropsWithoutEvidenceAreNotBlamedOnACrash() throws {
    var result = try editedRun(besideQueues: 0, of: .mirrored).result()
    let plain = try #require(DoubtAdvice(result))
    let crash =
      "crash-report: crasher: initial call: rabbit_prequeue:init/1 exception exit: "
      + "{{badmatch,true},[{rabbit_mirror_queue_slave,update_delta,2,[]}]}"
    let event = BrokerEvent(kind: .logged, node: NodeID(3), detail: crash)
    result.run.timeline.observe(TimedEvent(at: .zero + .seconds(1), .broker(event)))
    #expect(!result.run.unexplainedCrashes.isEmpty && DoubtAdvice(result) == plain)
  }

  /// The undrained queue is the scenario's own or a generated one, and has 7 open messages.
  @Test(arguments: ["queue", generated])
  func anUndrainedQueueIsCountedOnEveryPage(workload: String) throws {
    let groups = "groups: [{workload: \(workload)}, {workload: \(Self.generated)}]\n"
    var result = try EditedRun(.quorum, groups + Self.steps, traffic: "").result()
    #expect(try !summary(of: result).markdown.contains("unaccounted for"))
    result.run.queues[0].leaveUndrained(violating: .eventualDrain)
    let outcome = RunOutcome(result, isExpectationExplicit: false)
    #expect(outcome.inconclusive == nil)
    #expect(outcome.scope?.unknownQueues.map(\.name) == ["stoat.edited.quorum"])
    let summary = try summary(of: result)
    for text in [
      summary.markdown, summary.terminalText(store: "s"), NightPage(summary, directory: "").text,
    ] {
      let words = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
      #expect(words.contains("7 confirmed messages in 1 other queue are unaccounted for"))
      #expect(!words.contains("lost no confirmed message"))
    }
    #expect(summary.markdown.contains("; unknown in 1 queue"))
  }

  @Test func aTypeWithoutADecidedQueueIsInconclusive() throws {
    var result = try editedRun(besideQueues: 1, of: .quorum, first: "{workload: queue}").result()
    for place in 0...1 { result.run.queues[place].leaveUndrained(violating: .eventualDrain) }
    #expect(RunOutcome(result, isExpectationExplicit: false).inconclusive != nil)
  }

  @Test func aQueueThatLostMessagesIsDecidedToo() throws {
    var result = try editedRun(besideQueues: 1, of: .mirrored).result()
    let loss = result.run.queues[1].findings.firstIndex { $0.guarantee == .atLeastOnce }
    result.run.queues[1].findings[try #require(loss)].judgement = .violated
    #expect(RunOutcome(result, isExpectationExplicit: false).inconclusive == nil)
  }

  /// Of a night with this run, whose record has been stored.
  private func summary(of result: CompareResult) throws -> NightSummary {
    let cell = sampleCell("edited")
    var record = sampleRecord(cell, seed: 1, findings: [])
    record.outcome = RunOutcome(result, isExpectationExplicit: false)
    let stored = try RunRecord(JSONReader(record.json, path: "$"))
    var tracker = FindingTracker()
    return tracker.add(sampleNight(1, cells: [cell], records: [stored]))
  }

  @Test func aQueueWithoutBehavioursMustBeDecided() throws {
    let first = "{workload: queue, traffic: {auto-ack: true}}"
    #expect(try outcome(besideQueues: 4, first: first).inconclusive != nil)
  }

  /// The first group's queue has no behaviours, and an unknown loss.
  @Test(arguments: [
    (Guarantee.eventualDrain, "{name: combined, set: {failover: 1}}", true),
    (.eventualDrain, "queue", false), (.integrity, "{name: combined, set: {failover: 1}}", false),
  ])
  func aQueueThatCannotDrainLeavesGeneratedOnesConclusive(
    violated: Guarantee, otherWorkload: String, isConclusive: Bool
  ) throws {
    let groups = "groups: [{workload: queue}, {workload: \(otherWorkload)}]\n"
    var result = try EditedRun(.quorum, groups + Self.steps, traffic: "").result()
    result.run.queues[0].leaveUndrained(violating: violated)
    let outcome = RunOutcome(result, isExpectationExplicit: false)
    #expect(outcome.findings.map(\.signature.guarantee) == [violated.rawValue])
    #expect((outcome.inconclusive == nil) == isConclusive)
    #expect(!outcome.held.contains { $0.guarantee == Guarantee.atLeastOnce.rawValue })
  }
}

extension QueueResult {
  fileprivate mutating func leaveUndrained(violating guarantee: Guarantee) {
    for (place, finding) in findings.enumerated() {
      if finding.guarantee == guarantee {
        findings[place].judgement = .violated
      } else if finding.guarantee == .atLeastOnce {
        findings[place].judgement = .unknown("it was not confirmed empty")
      }
    }
    let open = Measure(.unaccounted, queue: description.id, .count(7))
    measures = measures.filter { $0.key != open.key } + [open]
  }
}

extension EditedRun {
  /// Removes the last delivery to a consumer on a node before that node is killed.
  fileprivate mutating func loseLastDelivery(to node: NodeID, of queue: QueueID) {
    var sessions: Set<SessionID> = []
    var last: Receipt?
    for timed in history.events {
      if case .sessionLost(let session, _) = timed.event, session == last?.session { break }
      if case .sessionOpened(let opening) = timed.event, opening.node == node {
        sessions.insert(opening.session)
      }
      if case .delivered(let delivery) = timed.event, delivery.queue == queue,
        sessions.contains(delivery.receipt.session)
      {
        last = delivery.receipt
      }
    }
    history.events.removeAll { timed in
      switch timed.event {
      case .settled(let settled): settled.session == last?.session && settled.tag == last?.tag
      case .delivered(let delivery): delivery.receipt == last
      default: false
      }
    }
  }
}
