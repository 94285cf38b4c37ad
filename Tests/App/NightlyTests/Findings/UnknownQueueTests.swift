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
    besideQueues count: Int, first: String = "{workload: {name: combined, set: {auto-ack: 1}}}"
  ) throws -> RunOutcome {
    let others = Array(repeating: "{workload: {name: combined, set: {failover: 1}}}", count: count)
    let list = ([first] + others).joined(separator: ", ")
    var run = try EditedRun(.quorum, "groups: [\(list)]\n" + Self.steps, traffic: "")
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

  @Test func aQueueWithoutBehavioursMustBeDecided() throws {
    let first = "{workload: queue, traffic: {auto-ack: true}}"
    #expect(try outcome(besideQueues: 4, first: first).inconclusive != nil)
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
