package import Environment
package import Harness
package import Operations

/// When one queue was unavailable to the publishes of the load phase.
package struct QueueAvailability: Sendable {
  /// A fault that restores something.
  package struct Repair: Sendable {
    package let fault: FaultID
    package let kind: Restoration
    package let began: Instant
  }

  /// A pending publish.
  struct Attempt: Sendable {
    /// The index of its node's side; 0 if that has none.
    fileprivate var side: Int16
    fileprivate var repairs: Int32
  }

  /// The nodes that have publishers.
  package let nodes: [NodeID]
  /// All publishers, then those of each of `nodes`.
  package private(set) var sides: [PublisherAvailability]
  /// The outages of all publishers that exceeded the limit.
  package private(set) var longOutages: [Outage] = []
  package private(set) var repairs: [Repair] = []
  private let limit: Duration
  /// The side with the last confirm.
  private var lastServed = 0

  init(of queue: QueueDescription, in header: HistoryHeader, criteria: Criteria) {
    nodes = header.nodes.filter { node in
      header.clients.contains { $0.role == .publisher && $0.node == node && $0.queue == queue.id }
    }
    sides = Array(repeating: PublisherAvailability(criteria: criteria), count: nodes.count + 1)
    limit = criteria.unavailabilityBound
  }

  mutating func begin(
    from node: NodeID?, at now: Instant, _ messages: [MessageRecord]
  ) -> Attempt {
    let side = node.flatMap(nodes.firstIndex).map { $0 + 1 } ?? 0
    note(sides[0].begin(at: now), of: 0, messages)
    if side > 0 { note(sides[side].begin(at: now), of: side, messages) }
    return Attempt(side: Int16(clamping: side), repairs: Int32(repairs.count))
  }

  mutating func end(
    _ attempt: Attempt, of message: Int32, _ outcome: Outcome, at now: Instant,
    _ messages: [MessageRecord]
  ) {
    func end(side: Int) {
      guard outcome.isConfirmed else { return sides[side].fail(at: now) }
      let outage = sides[side].confirm(at: now, restored: Int(attempt.repairs))
      note(outage, of: side, endedBy: message, messages)
      if outage == nil, sides[side].outagesNeedConfirm {
        sides[side].spans.addLateConfirm(of: message, at: now)
      }
    }
    if outcome.isConfirmed { lastServed = Int(attempt.side) }
    end(side: 0)
    if attempt.side > 0 { end(side: Int(attempt.side)) }
  }

  mutating func restore(_ kind: Restoration, by fault: FaultID, at now: Instant) {
    repairs.append(Repair(fault: fault, kind: kind, began: now))
    for side in sides.indices { sides[side].restore() }
  }

  mutating func stopLoad(at now: Instant, _ messages: [MessageRecord]) {
    for side in sides.indices { note(sides[side].stopLoad(at: now), of: side, messages) }
  }

  mutating func finish(at now: Instant, _ messages: [MessageRecord]) {
    let isServed = sides[lastServed].unavailableSince == nil
    for side in sides.indices {
      note(sides[side].finish(at: now, isServed: isServed && side == 0), of: side, messages)
    }
  }

  private mutating func note(
    _ outage: Outage?, of side: Int, endedBy message: Int32 = -1, _ messages: [MessageRecord]
  ) {
    guard let outage else { return }
    sides[side].spans.add(outage, endedBy: message, messages)
    if side == 0, outage.length > limit { longOutages.append(outage) }
  }
}
