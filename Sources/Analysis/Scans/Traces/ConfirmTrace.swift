import Checkers
package import Environment
package import Operations

/// What was confirmed of each queue over time, through which node, and which of it nobody received.
///
/// A confirm counts for the node to which its publisher was connected. Feed it every event of the
/// history, in order. Memory is bounded: at most `binLimit` bins a node, whose width doubles when
/// the run grows longer, and the messages that wait to be received, at most `messageLimit`.
package struct ConfirmTrace: Sendable {
  /// The most bins.
  package static let binLimit = 120
  /// The most messages that are followed at once; others are left out and counted.
  package static let messageLimit = 1_000_000

  /// What clients of one node had confirmed of a queue.
  package struct Lane: Hashable, Sendable {
    /// The node; nil where the history does not say to which one the clients were connected.
    package var node: NodeID?
    /// By bin.
    package fileprivate(set) var confirmed: [Int] = []
    /// By stage: before the first of the boundaries, between it and the next, and so on.
    package fileprivate(set) var byStage: [Int]
  }

  /// What is known of one queue.
  package struct Queue: Hashable, Sendable {
    /// The queue.
    package var queue: QueueID
    /// One lane a node, by node.
    package fileprivate(set) var lanes: [Lane] = []
    /// By bin: how many confirmed messages nobody had received at its end.
    package fileprivate(set) var waiting: [Int] = []
    fileprivate var waitingNow = 0
  }

  /// How far consumers got with a message.
  fileprivate enum Progress: Hashable, Sendable {
    case undelivered
    /// Delivered, and then requeued or never settled.
    case unacked
    /// Rejected, and not yet delivered from the dead-letter queue.
    case discarded
    case finished
  }

  /// A confirmed message that no consumer received, or that none finished with.
  package struct Missing: Hashable, Sendable {
    /// When it was confirmed.
    package var at: Instant
    /// Through which node.
    package var node: NodeID?
    fileprivate var queue: Int
    fileprivate var progress: Progress
  }

  private struct Publish: Sendable {
    var message: MessageID
    var queue: Int
    var node: NodeID?
  }

  /// The width of a bin now.
  package private(set) var binWidth = RunSeries.firstBinWidth
  /// The instants at which stages end.
  package let boundaries: [Instant]
  /// In the order of the header.
  package private(set) var queues: [Queue]
  /// How many publishes were left out because too many were followed.
  package private(set) var omitted = 0

  private let places: [QueueID: Int]
  private var nodes: [ClientID: NodeID] = [:]
  private var open: [OperationID: Publish] = [:]
  /// By queue: whether it has a dead-letter queue.
  private let hasDeadLetters: [Bool]
  /// The messages whose publish is still open.
  private var early: [MessageID: Progress] = [:]
  private var missing: [MessageID: Missing] = [:]
  /// The confirmed messages that were delivered and are not finished.
  private var unfinished: [MessageID: Missing] = [:]
  /// Open takes; their messages need no ack.
  private var takes: Set<OperationID> = []
  private var held: [SessionID: OpenNumbers<Int>] = [:]
  private var bin = 0
  private var builder: RecordBuilder
  /// The indeterminate publishes, which the broker may still confirm.
  private var overdue: [MessageID: Publish] = [:]
  private var countedLate = 0

  /// A trace of nothing; `boundaries` are in order. It knows the late confirms of `clients`.
  package init(
    queues: [QueueDescription], clients: [ClientDescription] = [], boundaries: [Instant] = []
  ) {
    self.queues = queues.map { Queue(queue: $0.id) }
    self.boundaries = boundaries
    builder = RecordBuilder(
      header: HistoryHeader(
        name: "", seed: 0, system: "", originUnixNanoseconds: 0, nodes: [], queues: queues,
        clients: clients))
    hasDeadLetters = queues.map { $0.deadLetters != nil }
    places = Dictionary(
      queues.enumerated().map { ($1.id, $0) }, uniquingKeysWith: { first, _ in first })
  }

  /// The confirmed messages of a queue that nobody received, by time. If `losses` counts requeued
  /// messages or dead letters, those that never came back are included.
  package func missing(of queue: QueueID, losses: SureLosses? = nil) -> [Missing] {
    candidates(of: queue, losses).values.sorted {
      ($0.at, $0.node?.rawValue ?? 0) < ($1.at, $1.node?.rawValue ?? 0)
    }
  }

  /// The numbers of the same messages; nil if too many were followed to know them all.
  package func missingMessages(of queue: QueueID, losses: SureLosses? = nil) -> Set<MessageID>? {
    if omitted > 0 { return nil }
    return Set(candidates(of: queue, losses).keys)
  }

  private func candidates(of queue: QueueID, _ losses: SureLosses?) -> [MessageID: Missing] {
    var found = missing.filter { queues[$0.value.queue].queue == queue }
    guard let losses else { return found }
    // order-free: fills a dictionary
    for (message, known) in unfinished where queues[known.queue].queue == queue {
      let counted = known.progress == .discarded ? losses.deadLetters : losses.givenBack
      if counted > 0 { found[message] = known }
    }
    return found
  }

  /// The stage of an instant.
  package func stage(of instant: Instant) -> Int {
    boundaries.firstIndex { instant < $0 } ?? boundaries.count
  }

  /// Takes the next event of the history.
  package mutating func observe(_ event: TimedEvent) {
    advance(to: event.at)
    switch event.event {
    case .sessionOpened(let opening): nodes[opening.client] = opening.node
    case .invoked(let invocation): invoke(invocation)
    case .completed(let operation, let outcome): complete(operation, outcome, at: event.at)
    case .delivered(let delivery): receive(delivery.receipt, isTaken: false)
    case .settled(let settlement): settle(settlement)
    case .sessionLost(let session, _): held[session] = nil
    default: break
    }
    builder.observe(event)
    while countedLate < builder.record.lateConfirms.count {
      let late = builder.record.lateConfirms[countedLate]
      countedLate += 1
      if let publish = overdue.removeValue(forKey: late.message) { confirm(publish, at: late.at) }
    }
  }

  private mutating func invoke(_ invocation: Invocation) {
    if invocation.action == .take { takes.insert(invocation.operation) }
    guard case .publish(let message) = invocation.action, let queue = places[invocation.queue]
    else { return }
    guard open.count + missing.count + unfinished.count < Self.messageLimit else {
      omitted += 1
      return
    }
    open[invocation.operation] = Publish(
      message: message, queue: queue, node: nodes[invocation.client])
    early[message] = .undelivered
  }

  private mutating func complete(_ operation: OperationID, _ outcome: Outcome, at: Instant) {
    guard let publish = open.removeValue(forKey: operation) else {
      let isTake = takes.remove(operation) != nil
      if case .ok(.message(let receipt)) = outcome { receive(receipt, isTaken: isTake) }
      return
    }
    if outcome.isConfirmed { return confirm(publish, at: at) }
    if outcome == .info(.timeout), overdue.count < Self.messageLimit {
      overdue[publish.message] = publish
    } else {
      early[publish.message] = nil
    }
  }

  private mutating func confirm(_ publish: Publish, at: Instant) {
    let progress = early.removeValue(forKey: publish.message) ?? .undelivered
    let lane = lane(of: publish.node, in: publish.queue)
    queues[publish.queue].lanes[lane].confirmed.count(in: bin)
    queues[publish.queue].lanes[lane].byStage[stage(of: at)] += 1
    let known = Missing(at: at, node: publish.node, queue: publish.queue, progress: progress)
    if progress == .undelivered {
      missing[publish.message] = known
      queues[publish.queue].waitingNow += 1
    } else {
      unfinished[publish.message] = known
      record(progress, of: publish.message)
    }
  }

  private mutating func receive(_ receipt: Receipt, isTaken: Bool) {
    let message = receipt.message
    if let known = missing.removeValue(forKey: message) {
      queues[known.queue].waitingNow -= 1
      unfinished[message] = known
    }
    record(isTaken ? .finished : .unacked, of: message)
    if isTaken || message == .foreign { return }
    let packed = Int(message.client.rawValue) << 32 | Int(message.sequence)
    held[receipt.session, default: OpenNumbers()].add(receipt.tag, packed)
  }

  private mutating func settle(_ settlement: Settlement) {
    var settled: [Int] = []
    while let packed = held[settlement.session]?.close(
      settlement.tag, multiple: settlement.multiple)
    {
      settled.append(packed)
    }
    guard settlement.kind.isFinal else { return }
    for packed in settled {
      let message = MessageID(
        client: ClientID(UInt32(packed >> 32)), sequence: UInt32(truncatingIfNeeded: packed))
      record(settlement.kind == .ack ? .finished : .discarded, of: message)
    }
  }

  private mutating func record(_ progress: Progress, of message: MessageID) {
    if let before = early[message] {
      if before != .finished { early[message] = progress }
    } else if var known = unfinished[message] {
      known.progress = progress
      let isOver = progress == .finished || (progress == .discarded && !hasDeadLetters[known.queue])
      unfinished[message] = isOver ? nil : known
    }
  }

  private mutating func lane(of node: NodeID?, in queue: Int) -> Int {
    if let place = queues[queue].lanes.firstIndex(where: { $0.node == node }) { return place }
    let number = node?.rawValue ?? .max
    let place =
      queues[queue].lanes.firstIndex { ($0.node?.rawValue ?? .max) > number }
      ?? queues[queue].lanes.count
    let byStage = Array(repeating: 0, count: boundaries.count + 1)
    queues[queue].lanes.insert(Lane(node: node, byStage: byStage), at: place)
    return place
  }

  /// Notes what waits at the end of each bin that is over, and widens all bins until there is one
  /// for an instant.
  private mutating func advance(to instant: Instant) {
    let now = max(0, instant.nanoseconds)
    while now / binWidth.nanoseconds >= Self.binLimit {
      for queue in queues.indices { queues[queue].halve() }
      binWidth *= 2
      bin /= 2
    }
    let next = Int(now / binWidth.nanoseconds)
    guard next >= bin else { return }
    for queue in queues.indices {
      let waiting = queues[queue].waitingNow
      let known = queues[queue].waiting.count
      if known < next { queues[queue].waiting += Array(repeating: waiting, count: next - known) }
    }
    bin = next
  }
}

extension ConfirmTrace.Queue {
  /// Makes one bin of every two.
  fileprivate mutating func halve() {
    for lane in lanes.indices {
      let confirmed = lanes[lane].confirmed
      lanes[lane].confirmed = stride(from: 0, to: confirmed.count, by: 2).map { place in
        confirmed[place] + (place + 1 < confirmed.count ? confirmed[place + 1] : 0)
      }
    }
    // An odd last bin is not over any more.
    waiting = stride(from: 1, to: waiting.count, by: 2).map { waiting[$0] }
  }
}

extension [Int] {
  /// Counts one in a bin.
  fileprivate mutating func count(in bin: Int) {
    if bin >= count { append(contentsOf: repeatElement(0, count: bin + 1 - count)) }
    self[bin] += 1
  }
}
