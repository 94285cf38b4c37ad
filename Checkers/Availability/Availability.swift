import Environment
package import Harness
package import Operations

/// Measures for how long operations were offered to a queue and none succeeded.
///
/// An operation is a publish that was invoked in the load phase; it succeeds when it is confirmed.
/// Which messages were received is kept in two bits each, so that confirms of lost ones are known.
/// Definitions are in docs/reference/guarantees.md.
///
/// Idle periods of over one second end an outage.
package struct Availability: Checker {
  /// The name on the command line.
  package static let name = "availability"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.boundedUnavailability]

  struct Restoring: Sendable {
    var fault: FaultID
    var restoration: Restoration
    var began: Instant
  }
  private struct OpenOperation: Sendable {
    var queue: Int
    /// Whose side besides the queue's own; nil for what is not offered.
    var side: Int?
    var restored: Int
    var action: Action
  }
  struct QueueState: Sendable {
    /// All publishers first, then those of each node that has any.
    var sides: [OfferedSide]
    /// Spans of the whole queue that are longer than the bound.
    var tooLong: [OfferedSide.Span] = []
    var confirmed = 0
    /// When the queue was proved empty last, and nothing came out of it since.
    var emptyAt: Instant?
    /// Whether somebody may have taken a message unseen.
    var mayBeTaken = false
    /// Messages that were confirmed and that nobody has received yet.
    var waiting = 0
    var mostWaiting = 0
    /// Whether the queue nacks publishes when it is full.
    var rejectsPublishes = false
    /// When such a queue nacked a publish, in nanoseconds.
    var rejections: [Int64] = []
  }

  let index: HistoryIndex
  let bound: Duration
  let witnessLimit: Int
  private(set) var vacuity: VacuityGuard
  private(set) var queues: [QueueState]
  /// By queue: the nodes that have a side, in the order of the sides behind that of all.
  private let nodes: [[NodeID]]
  private(set) var marks = MessageMarks()
  private var operations = OperationWindow<OpenOperation>()
  private(set) var restoring: [Restoring] = []
  private(set) var lag = HarnessLag()
  private(set) var drops: PossibleDrops
  private var isLoading = false
  private var now = Instant.zero

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    bound = criteria.unavailabilityBound
    witnessLimit = criteria.witnessLimit
    vacuity = VacuityGuard(criteria: criteria)
    drops = PossibleDrops(header: header, criteria: criteria)
    nodes = header.queues.map { queue in
      header.nodes.filter { node in
        header.clients.contains {
          $0.role == .publisher && $0.node == node && $0.queue == queue.id
        }
      }
    }
    queues = nodes.map { nodes in
      QueueState(sides: [OfferedSide(node: nil)] + nodes.map { OfferedSide(node: $0) })
    }
    for (place, queue) in header.queues.enumerated() {
      let policy = criteria.allowance(of: queue.id)?.policy
      queues[place].rejectsPublishes = policy?.rejectsPublishes ?? false
    }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    now = event.at
    vacuity.observe(event.event)
    drops.observe(event)
    switch event.event {
    case .invoked(let invocation): try invoke(invocation)
    case .completed(let operation, let outcome): try complete(operation, outcome)
    case .delivered(let delivery):
      receive(delivery.receipt.message, from: try index.place(of: delivery.queue))
    case .broker(let learnt): try learn(learnt)
    case .fault(let fault):
      if fault.stage == .began, let restoration = Restoration(rawValue: fault.name) {
        restore(restoration, by: fault.fault)
      }
    case .watched(let watch): lag.observe(watch, at: now)
    case .phase(let phase):
      if phase != .load { stop() }
      isLoading = phase == .load
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    stop()
    for operation in operations.all where operation.action.takes {
      queues[operation.queue].mayBeTaken = true
    }
    let findings = zip(index.header.queues, queues).map { finding($0, $1) }
    let summaries = summaries
    let waiting = zip(index.header.queues, queues).map { queue, state in
      Measure(.mostWaiting, queue: queue.id, .count(state.mostWaiting))
    }
    return CheckerReport(
      findings: findings, measures: waiting + summaries.flatMap(\.measures),
      availability: summaries)
  }

  private mutating func invoke(_ invocation: Invocation) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    var side: Int?
    if case .publish(let message) = invocation.action, index.lists(message.client) {
      try marks.expect(message)
    }
    if isLoading, case .publish = invocation.action {
      let node = index.client(invocation.client)?.node
      side = node.flatMap { nodes[queue].firstIndex(of: $0) }.map { $0 + 1 } ?? 0
      offer(queue: queue, side: 0)
      if let side, side != 0 { offer(queue: queue, side: side) }
    }
    try operations.open(
      invocation.operation,
      OpenOperation(
        queue: queue, side: side, restored: restoring.count, action: invocation.action))
  }

  private mutating func offer(queue: Int, side: Int) {
    let ended = queues[queue].sides[side].offer(at: now)
    note(ended, queue: queue, side: side)
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome
  ) throws(CheckerFailure) {
    let open = try operations.close(operation)
    let isSuccess = outcome.isConfirmed
    if isSuccess { confirm(open) }
    switch outcome {
    case .ok(.message(let receipt)): receive(receipt.message, from: open.queue)
    case .info where open.action.takes: queues[open.queue].mayBeTaken = true
    case .info(.nacked) where queues[open.queue].rejectsPublishes:
      queues[open.queue].rejections.append(now.nanoseconds)
    default: break
    }
    guard let side = open.side else { return }
    end(open, side: 0, isSuccess: isSuccess)
    if side != 0 { end(open, side: side, isSuccess: isSuccess) }
  }

  private mutating func end(_ open: OpenOperation, side: Int, isSuccess: Bool) {
    if isSuccess { queues[open.queue].sides[side].recover(at: now, restored: open.restored) }
    // What ends after the load phase was waiting when the last span was closed.
    guard isLoading else { return }
    guard isSuccess else { return queues[open.queue].sides[side].fail(at: now) }
    let ended = queues[open.queue].sides[side].succeed(at: now)
    note(ended, queue: open.queue, side: side, endedBy: open.action.message)
  }

  private mutating func restore(_ restoration: Restoration, by fault: FaultID) {
    restoring.append(Restoring(fault: fault, restoration: restoration, began: now))
    for queue in queues.indices {
      for side in queues[queue].sides.indices { queues[queue].sides[side].restore() }
    }
  }

  private mutating func stop() {
    guard isLoading else { return }
    for queue in queues.indices {
      for side in queues[queue].sides.indices {
        let ended = queues[queue].sides[side].stop(at: now)
        note(ended, queue: queue, side: side)
      }
    }
  }

  /// A span without a success has ended, by the confirm of a message or because the attempts did.
  private mutating func note(
    _ span: OfferedSide.Span?, queue: Int, side: Int, endedBy message: MessageID? = nil
  ) {
    guard let span else { return }
    queues[queue].sides[side].spans.add(span, endedBy: message, marks)
    if side == 0, span.length > bound { queues[queue].tooLong.append(span) }
  }

  private mutating func confirm(_ open: OpenOperation) {
    queues[open.queue].confirmed += 1
    guard let message = open.action.message, queue(of: message) == open.queue,
      marks.confirm(message)
    else { return }
    queues[open.queue].waiting += 1
    queues[open.queue].mostWaiting = max(
      queues[open.queue].mostWaiting, queues[open.queue].waiting)
  }

  private mutating func receive(_ message: MessageID, from place: Int) {
    queues[place].emptyAt = nil
    // It may have been any of those that are missing.
    if message == .foreign { queues[place].mayBeTaken = true }
    if marks.receive(message), let home = queue(of: message) { queues[home].waiting -= 1 }
  }

  private mutating func learn(_ event: BrokerEvent) throws(CheckerFailure) {
    guard event.kind == .drained, let queue = event.queue else { return }
    queues[try index.place(of: queue)].emptyAt = now
  }

  /// The queue to which the client of a message publishes.
  private func queue(of message: MessageID) -> Int? {
    index.client(message.client).flatMap { try? index.place(of: $0.queue) }
  }
}

extension Action {
  /// The message that is published; nil for anything else.
  var message: MessageID? {
    if case .publish(let message) = self { message } else { nil }
  }

  /// Whether the broker may have given messages away for it if its end is in doubt.
  fileprivate var takes: Bool {
    switch self {
    case .get, .take, .drain: true
    case .publish, .consume, .cancel: false
    }
  }
}
