import Checkers
import Environment
package import Harness
package import Operations

/// Counts, event by event, what clients try with each queue while faults are in force.
///
/// A lasting fault is in force from its beginning until what undoes it is done, at the latest until
/// the drain; what is over at once until one second after the last that was seen of it. A fault
/// that befalls connections of clients reaches those of its nodes; any other may reach all.
package struct FaultTrafficTracker: Sendable {
  /// How long after a fault that is over at once its effect may still be seen.
  private static let aftermath = Duration.seconds(1)
  /// The most counters that are kept: histories with so many queues and faults are no runs.
  private static let counterLimit = 1_000_000

  /// What was tried with a queue by the clients of a node, from the beginning of the history.
  private struct Counter: Sendable {
    var published = 0
    var received = 0
    /// Publishes without an end.
    var open = 0
    /// Messages that consumers hold.
    var held = 0
    /// Sessions that were lost within a second after they had settled something: nobody answers a
    /// settlement, so that it may have been lost with them.
    var lostSettlements = 0
  }

  /// What an operation is: a publish, a get, whose message has to be settled, or a take.
  private enum Attempt: Int32 {
    case publish = 0
    case get = 1
    case take = 2
  }

  private let queues: [QueueID]
  private let nodes: [NodeID]
  private var nodePlaces: [NodeID: Int] = [:]
  /// By queue its first counter, by client and by session the place of the node.
  private var queueCounters = NumberedTable<Int>()
  private var clientNodes = NumberedTable<Int>()
  private var sessionNodes = NumberedTable<Int>()
  private var counters: [Counter]
  private var attempts = OperationWindow<Int32>()
  private var holds = NumberedTable<OpenNumbers<Int>>()
  /// By session: when it last settled a message, and the counter of that.
  private var settlements = NumberedTable<LastSettlement>()
  /// Each with what the counters were when it began.
  private var watched = FaultsInForce<[Counter]>()
  private var finished: [FaultTraffic] = []
  private var isOver = false
  /// Under earlier rules, every lost session of an application counted as traffic.
  private var interruptible = NumberedTable<QueueID>()
  private let countsEveryLoss: Bool
  /// Nil unless an application runs.
  private var interruptions: ProgramInterruptions?
  /// False if the history is known to have no fault, so that only `untouchedQueues` matters.
  private let mayHaveFaults: Bool

  /// `applicationRules` is nil if Stoat's own clients ran.
  package init(
    header: HistoryHeader, mayHaveFaults: Bool = true, applicationRules: Rules? = nil
  ) {
    countsEveryLoss = applicationRules?.keepsAccount == false
    if applicationRules != nil, !countsEveryLoss { interruptions = ProgramInterruptions(header) }
    self.mayHaveFaults = mayHaveFaults
    queues = header.queues.map(\.id)
    nodes = header.nodes
    for (place, node) in nodes.enumerated() { nodePlaces[node] = place }
    for (place, queue) in queues.enumerated() {
      queueCounters[queue.rawValue] = place * (nodes.count + 1)
    }
    for client in header.clients {
      if countsEveryLoss { interruptible[client.id.rawValue] = client.queue }
      clientNodes[client.id.rawValue] = nodePlaces[client.node] ?? nodes.count
    }
    counters = Array(repeating: Counter(), count: header.queues.count * (header.nodes.count + 1))
  }

  /// Takes the next events; `ends` says which earlier step a heal ends, where it is not all.
  package mutating func observe(_ events: Span<TimedEvent>, ends: [FaultID: FaultID]) {
    if !mayHaveFaults, untouchedQueues.isEmpty { return }
    for place in events.indices {
      let now = events[place].at
      if let end = watched.nextEnd, now > end { close(until: now) }
      observe(events[place], ends: ends)
      interruptions?.observe(events[place])
    }
  }

  @inline(__always)
  private mutating func observe(_ timed: TimedEvent, ends: [FaultID: FaultID]) {
    switch timed.event {
    case .invoked(let invocation): invoke(invocation)
    case .completed(let operation, .ok(.message(let receipt))): complete(operation, receipt)
    case .completed(let operation, _): complete(operation, nil)
    case .delivered(let delivery): receive(delivery.receipt, of: delivery.queue)
    case .settled(let settlement): settle(settlement, at: timed.at)
    case .sessionOpened(let opening):
      sessionNodes[opening.session.rawValue] = nodePlaces[opening.node] ?? nodes.count
      clientNodes[opening.client.rawValue] = nodePlaces[opening.node] ?? nodes.count
      if let queue = interruptible[opening.client.rawValue],
        let counter = counter(queue, nodePlaces[opening.node])
      {
        settlements[opening.session.rawValue] = LastSettlement(at: timed.at, counter: counter)
      }
    case .sessionLost(let session, _): lose(session, at: timed.at)
    case .fault(let fault): observe(fault, at: timed.at, ends: ends)
    case .phase(.drain), .phase(.done):
      isOver = true
      watched.removeAll().forEach { finish($0) }
    default: break
    }
  }

  /// See `FaultsInForce.work`.
  var work: Int { watched.work }

  /// The queues to which nobody published and from which nobody got anything.
  package var untouchedQueues: [QueueID] {
    let width = nodes.count + 1
    return queues.enumerated().filter { place, _ in
      counters[place * width..<(place + 1) * width].allSatisfy { $0.published + $0.received == 0 }
    }.map(\.element)
  }

  /// What was tried under each fault, in the order in which they were over; called once.
  package mutating func conclude() -> [FaultTraffic] {
    watched.removeAll().forEach { finish($0) }
    return finished.sorted { $0.fault < $1.fault }.map { interruptions?.added(to: $0) ?? $0 }
  }
}

extension FaultTrafficTracker {
  /// The counter of a queue and the place of a node; those of nodes that nobody named share one.
  private func counter(_ queue: QueueID, _ node: Int?) -> Int? {
    queueCounters[queue.rawValue].map { $0 + (node ?? nodes.count) }
  }

  @inline(__always)
  private mutating func invoke(_ invocation: Invocation) {
    let attempt: Attempt
    switch invocation.action {
    case .publish: attempt = .publish
    case .get: attempt = .get
    case .take: attempt = .take
    case .consume, .cancel, .drain: return
    }
    let node = clientNodes[invocation.client.rawValue]
    guard let counter = counter(invocation.queue, node) else { return }
    if attempt == .publish {
      counters[counter].published += 1
      counters[counter].open += 1
    }
    try? attempts.open(invocation.operation, Int32(counter) << 2 | attempt.rawValue)
  }

  /// `receipt` is that of the message that it brought.
  @inline(__always)
  private mutating func complete(_ operation: OperationID, _ receipt: Receipt?) {
    guard attempts[operation] != nil, let packed = try? attempts.close(operation) else { return }
    let (counter, attempt) = (Int(packed >> 2), packed & 3)
    if attempt == Attempt.publish.rawValue { counters[counter].open -= 1 }
    guard let receipt else { return }
    counters[counter].received += 1
    if attempt == Attempt.get.rawValue { hold(receipt, counter) }
  }

  private mutating func receive(_ receipt: Receipt, of queue: QueueID) {
    guard let counter = counter(queue, sessionNodes[receipt.session.rawValue]) else { return }
    counters[counter].received += 1
    hold(receipt, counter)
  }

  private mutating func hold(_ receipt: Receipt, _ counter: Int) {
    let isNew = holds.update(receipt.session.rawValue, initial: OpenNumbers()) { held in
      guard receipt.tag > held.highest else { return false }
      held.add(receipt.tag, counter)
      return true
    }
    if isNew { counters[counter].held += 1 }
  }

  private mutating func settle(_ settlement: Settlement, at instant: Instant) {
    guard
      let counter = release(settlement.tag, multiple: settlement.multiple, of: settlement.session)
    else { return }
    settlements[settlement.session.rawValue] = LastSettlement(at: instant, counter: counter)
  }

  private mutating func lose(_ session: SessionID, at instant: Instant) {
    if let last = settlements[session.rawValue],
      countsEveryLoss || instant - last.at <= Self.aftermath
    {
      counters[last.counter].lostSettlements += 1
    }
    settlements[session.rawValue] = nil
    _ = release(0, multiple: true, of: session)
    holds[session.rawValue] = nil
  }

  /// Returns the counter of the last hold that it ends.
  private mutating func release(_ tag: UInt64, multiple: Bool, of session: SessionID) -> Int? {
    var last: Int?
    while let counter = holds.update(
      session.rawValue, initial: OpenNumbers(), { $0.close(tag, multiple: multiple) })
    {
      counters[counter].held -= 1
      last = counter
    }
    return last
  }
}

extension FaultTrafficTracker {
  private mutating func observe(_ fault: FaultEvent, at instant: Instant, ends: [FaultID: FaultID])
  {
    let kind = FaultKind(rawValue: fault.name)
    if let kind, kind.isRestoring {
      if fault.stage == .proved { watched.restore(by: fault, kind, at: instant, ends[fault.fault]) }
    } else if fault.stage != .began {
      watched.change(fault, kind, end: instant + Self.aftermath)
    } else if isOver || watched.count * counters.count > Self.counterLimit {
      finished.append(FaultTraffic(fault: fault.fault, name: fault.name, queues: []))
    } else {
      watched.begin(fault, kind, note: counters)
    }
  }

  /// Counts no longer what is over; what happens at the instant of the end still counts.
  private mutating func close(until instant: Instant) {
    while let fault = watched.removeNext(endedBefore: instant) { finish(fault) }
  }

  private mutating func finish(_ fault: FaultsInForce<[Counter]>.Entry) {
    let isOfClients = fault.kind?.affectsOnlyClients == true
    interruptions?.end(fault.event.fault)
    let reached = fault.event.nodes.compactMap { nodePlaces[$0] }
    let width = nodes.count + 1
    finished.append(
      FaultTraffic(
        fault: fault.event.fault, name: fault.event.name,
        queues: queues.enumerated().map { place, queue in
          var traffic = QueueTraffic(queue: queue, publishes: 0, deliveries: 0)
          for node in 0..<width where !isOfClients || reached.isEmpty || reached.contains(node) {
            let (before, after) = (
              fault.note[place * width + node], counters[place * width + node]
            )
            traffic.publishes += before.open + after.published - before.published
            traffic.deliveries += before.held + after.received - before.received
            traffic.deliveries += after.lostSettlements - before.lostSettlements
          }
          return traffic
        }))
  }
}

/// When a session last settled a message, and the counter that it counted for.
private struct LastSettlement: Sendable {
  var at: Instant
  var counter: Int
}
