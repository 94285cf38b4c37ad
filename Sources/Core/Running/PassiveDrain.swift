import ClientLogic
import Environment
import Harness
import Operations
import SystemControl

/// The drain of a cluster that cannot be asked but through the protocol: consumers work until a
/// passive declaration of every queue, through every node, counts nothing and their own hands are
/// empty, twice in a row, and until each consumer was answered on its own channel behind everything
/// that had been delivered to it. Without that last step it is told as `emptied`, which is less
/// than `drained`: a message may be on its way.
///
/// The consumer count must match too, because a quorum queue without a reachable leader reports no
/// messages and no consumers.
struct PassiveDrain {
  let plan: TestPlan
  let pool: any ClientPool
  let clock: any RunClock
  /// Says what the run waits for, and until when.
  let tellWaiting: (String, Deadline) -> Void

  /// The time between two looks: longer than an answer that is under way takes to arrive.
  private static let interval = Duration.seconds(1)
  /// How long a node may take to say what it counts.
  private static let patience = Duration.seconds(5)

  /// Waits for the two looks, or for the plan's deadline, and tells of each queue what was found.
  func run() async throws {
    var limit = DrainDeadline(plan, from: clock.now())
    var last = try await look(before: nil)
    while true {
      try await clock.sleep(for: Self.interval)
      var now = try await look(before: last)
      let isFlushed = try await flush(&now)
      let backlogs = now.evidence.map { found in
        found.counts.map { $0.ready + (found.held ?? 0) }.max()
      }
      limit.observe(backlogs, at: clock.now())
      let deadline = limit.deadline
      if isFlushed || deadline.hasPassed(at: clock.now()) { return tell(now.evidence) }
      last = now
      if let place = now.evidence.firstIndex(where: { !$0.provesEmptiness }) {
        let queue = plan.queueDescriptions[place]
        tellWaiting("\(queue.title) is not empty yet: \(now.evidence[place])", deadline)
      }
    }
  }

  /// What one look found, by the number of the queue.
  private struct Look {
    var evidence: [PassiveEvidence]
    var emptyGets: [Int]
    /// How many messages had been delivered.
    var delivered: [Int]
  }

  private func look(before: Look?) async throws -> Look {
    let queues = plan.queueDescriptions
    let snapshot = try await pool.snapshot()
    let holdings = snapshot.holdings
    var look = Look(
      evidence: holdings.map { PassiveEvidence(looks: 0, consumers: $0.consumers, held: $0.held) },
      emptyGets: holdings.map(\.emptyGets),
      delivered: snapshot.progress.queues.map(\.delivered))
    for node in plan.nodes {
      let counts = try await pool.count(queues, on: node, within: Self.patience)
      for (place, count) in counts.enumerated() { look.evidence[place].add(count, seenBy: node) }
    }
    // What came in the meantime, and is in somebody's hands, was not counted.
    let after = try await pool.snapshot().holdings
    for (place, holdings) in after.enumerated() {
      var evidence = look.evidence[place]
      evidence.held = max(evidence.held ?? 0, holdings.held)
      evidence.emptyGets = before.map { look.emptyGets[place] - $0.emptyGets[place] }
      // Two looks are in a row only if nothing was delivered between them.
      let follows = before.map { $0.delivered[place] == look.delivered[place] } ?? false
      let looks = follows ? before?.evidence[place].looks ?? 0 : 0
      evidence.looks = evidence.isEmpty ? min(2, looks + 1) : 0
      look.evidence[place] = evidence
    }
    return look
  }

  /// Whether each consumer of the queues that were found empty twice is answered, behind everything
  /// that was on its way to it, that nothing is there; and all of them were.
  private func flush(_ look: inout Look) async throws -> Bool {
    let places = look.evidence.indices.filter { look.evidence[$0].looks == 2 }
    if places.isEmpty { return false }
    let queues = plan.queueDescriptions
    try await pool.flush(places.map { queues[$0].id })
    let deadline = Deadline(after: Self.patience, from: clock.now())
    var snapshot = try await pool.snapshot()
    while places.contains(where: { snapshot.holdings[$0].unanswered > 0 }),
      !deadline.hasPassed(at: clock.now())
    {
      try await clock.sleep(for: .milliseconds(20))
      snapshot = try await pool.snapshot()
    }
    for place in places {
      let holdings = snapshot.holdings[place]
      look.evidence[place].isFlushed =
        holdings.unanswered == 0 && holdings.flushedReady == 0 && holdings.held == 0
        && snapshot.progress.queues[place].delivered == look.delivered[place]
    }
    return look.evidence.allSatisfy(\.provesEmptiness)
  }

  private func tell(_ found: [PassiveEvidence]) {
    for (queue, evidence) in zip(plan.queueDescriptions, found) {
      pool.observe(
        .broker(
          BrokerEvent(
            kind: evidence.provesEmptiness ? .drained : evidence.looks == 2 ? .emptied : .undrained,
            queue: queue.id, evidence: .passive(evidence))))
    }
  }
}

extension PassiveEvidence {
  fileprivate mutating func add(_ count: PassiveQueueCount?, seenBy node: NodeID) {
    switch count {
    case .counted(let ready, let consumers):
      counts.append(PassiveCount(seenBy: node, ready: ready, consumers: consumers))
    case .unknown: strangers.append(node)
    case nil: unasked.append(node)
    }
  }
}
