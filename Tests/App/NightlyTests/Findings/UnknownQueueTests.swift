import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Nightly

/// A night reports a few unknown generated queues, and still counts their run.
@Suite struct UnknownQueueTests {
  private static let steps = """
    tail: 10s
    steps: [{at: 4s, fault: kill, target: n2}, {after: 2s, fault: start, target: n2}]
    """

  /// The first group has automatic acks, and loses a delivery before the kill.
  private func outcome(
    besideQueues count: Int, of kind: QueueKind = .quorum,
    first: String = "{workload: {name: combined, set: {auto-ack: 1}}}"
  ) throws -> RunOutcome {
    let others = Array(repeating: "{workload: {name: combined, set: {failover: 1}}}", count: count)
    let list = ([first] + others).joined(separator: ", ")
    var run = try EditedRun(kind, "groups: [\(list)]\n" + Self.steps, traffic: "")
    run.loseLastDelivery(to: NodeID(2), of: QueueID(0))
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
    for (place, finding) in result.run.queues[0].findings.enumerated() {
      if finding.guarantee == violated {
        result.run.queues[0].findings[place].judgement = .violated
      } else if finding.guarantee == .atLeastOnce {
        result.run.queues[0].findings[place].judgement = .unknown("it was not confirmed empty")
      }
    }
    let outcome = RunOutcome(result, isExpectationExplicit: false)
    #expect(outcome.findings.map(\.signature.guarantee) == [violated.rawValue])
    #expect((outcome.inconclusive == nil) == isConclusive)
    #expect(!outcome.held.contains { $0.guarantee == Guarantee.atLeastOnce.rawValue })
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
