import Environment
import Harness
import Operations

/// What one queue's history says about where its messages can have gone; instants in nanoseconds.
struct QueueExposure: Sendable {
  /// One message in this queue.
  struct Trace: Sendable {
    var publisher: ClientID
    var invokedAt: Int64
    /// `.max` without a confirm.
    var confirmedAt = Int64.max
    var firstReceivedAt = Int64.max
    var lastReceivedAt = Int64.min
    var deliveries = 0
    /// Whether the publish definitely failed.
    var hasFailed = false
    /// Whether the broker moved it here from another queue.
    var isDeadLetter = false
  }

  /// A consumer. What the broker sent to it before its horizon has arrived: the horizon is the
  /// latest publish that it received, and a channel keeps order.
  struct Subscription: Sendable {
    var startedAt: Int64
    /// 0 is unlimited.
    var prefetch: Int
    var horizon = Int64.min
    /// The horizon at its last interruption.
    var interruptedHorizon = Int64.min
    var isLost = false
  }

  /// A moment at which deliveries to one consumer may have been cut off unseen.
  struct Interruption: Sendable {
    var subscription: Int
    var horizon: Int64
    /// Failures are observed late, so this is the horizon at the observation before.
    var earliestHorizon: Int64
    var at: Int64
    /// False if the session survived while a node or link failed.
    var endsSession: Bool
  }

  /// A get or take without an answer.
  struct Dequeue: Sendable {
    var at: Int64
    var sessionLostAt: Int64?
  }

  var traces: [Trace] = []
  var places: [MessageID: Int] = [:]
  var subscriptions: [Subscription] = []
  /// The subscription of each session that has one.
  var subscribers: [SessionID: Int] = [:]
  var interruptions: [Interruption] = []
  /// In the order of their invocations.
  var unansweredDequeues: [Dequeue] = []
  /// The nodes that were seen to lead the queue.
  var leaders: [NodeID] = []
  /// Whether a dead-letter queue witnessed its drops.
  var hasWitness = false

  fileprivate mutating func unsubscribe(_ session: SessionID, at: Int64) {
    guard let place = subscribers.removeValue(forKey: session) else { return }
    subscriptions[place].isLost = true
    let horizon = subscriptions[place].horizon
    interruptions.append(
      Interruption(
        subscription: place, horizon: horizon, earliestHorizon: horizon, at: at, endsSession: true))
  }

  /// A paused node learns only when it resumes that its clients have given up.
  fileprivate mutating func postponeLosses(since: Int64, to instant: Int64) {
    for place in interruptions.indices
    where interruptions[place].endsSession && interruptions[place].at >= since {
      interruptions[place].at = instant
    }
  }

  fileprivate mutating func interruptAll(at: Int64, isFirst: Bool) {
    for place in subscriptions.indices where !subscriptions[place].isLost {
      let horizon = subscriptions[place].horizon
      let earliest = isFirst ? horizon : subscriptions[place].interruptedHorizon
      interruptions.append(
        Interruption(
          subscription: place, horizon: horizon, earliestHorizon: earliest, at: at,
          endsSession: false))
      subscriptions[place].interruptedHorizon = horizon
    }
  }
}

/// What `DropAnalysis` needs of a record. It takes about 100 bytes a message, and is made only if
/// messages are missing that a policy or client choice may explain.
struct DropLog: Sendable {
  private(set) var queues: [QueueExposure]
  private(set) var disturbance: BrokerDisturbance
  private(set) var faults: any DropFaults
  let effects: FaultEffects
  /// The messages that reached a dead-letter witness.
  let witnessed: Set<MessageID>
  /// The latest fault or observed failure.
  private(set) var lastDisturbedAt = Int64.min
  /// Whether a client was partitioned from its node, which only heartbeats reveal.
  private(set) var wereClientsCut = false
  private var firstPausedAt = Int64.max

  init(_ record: HistoryRecord, faults: any DropFaults, under effects: FaultEffects) {
    disturbance = BrokerDisturbance(rules: record.criteria.rules)
    (self.faults, self.effects) = (faults, effects)
    witnessed = Set(record.witnessedDrops.keys)  // order-free: a set
    queues = record.queues.map { QueueExposure(hasWitness: $0.hasDropWitness) }
    let late = Dictionary(record.lateConfirms.map { ($0.message, $0.at.nanoseconds) }) { $1 }
    for message in record.messages { add(message, confirmedLateAt: late[message.message], record) }
    for request in record.requests where request.isDequeue && request.isIndeterminate {
      let lostAt = request.session < 0 ? nil : record.sessions[Int(request.session)].lostAt
      queues[Int(request.queue)].unansweredDequeues.append(
        QueueExposure.Dequeue(at: request.invokedAt, sessionLostAt: lostAt))
    }
    record.replayDeliveries { step, row in
      if step == .timeline { return observe(record.timeline[Int(row)], in: record) }
      let hold = record.holds[Int(row)]
      let (queue, session) = (Int(hold.queue), SessionID(UInt32(hold.session)))
      guard hold.message >= 0, let place = queues[queue].subscribers[session] else { return }
      queues[queue].subscriptions[place].horizon = max(
        queues[queue].subscriptions[place].horizon, record.messages[Int(hold.message)].invokedAt)
    }
  }

  private mutating func add(
    _ message: MessageRecord, confirmedLateAt late: Int64?, _ record: HistoryRecord
  ) {
    var trace = QueueExposure.Trace(
      publisher: message.message.client, invokedAt: message.invokedAt,
      confirmedAt: message.isDeadLetter ? .max : late ?? message.confirmedAt,
      hasFailed: message.hasFailed, isDeadLetter: message.isDeadLetter)
    record.holds(of: message) { _, hold in
      trace.firstReceivedAt = hold.receivedAt
      trace.lastReceivedAt = max(trace.lastReceivedAt, hold.receivedAt)
      trace.deliveries += 1
    }
    let queue = Int(message.queue)
    queues[queue].places[message.message] = queues[queue].traces.count
    queues[queue].traces.append(trace)
  }

  private mutating func observe(_ entry: TimelineEntry, in record: HistoryRecord) {
    let at = entry.event.at.nanoseconds
    disturbance.observe(entry.event)
    faults.observe(entry.event, quietFrom: entry.quietFrom)
    let request = entry.request < 0 ? nil : record.requests[Int(entry.request)]
    switch (entry.event.event, request) {
    case (.written(let written), let request?) where request.kind == .consume:
      let queue = Int(request.queue)
      // A second consume on a session replaces a consumer that the broker cancelled.
      queues[queue].unsubscribe(written.session, at: at)
      queues[queue].subscribers[written.session] = queues[queue].subscriptions.count
      queues[queue].subscriptions.append(
        .init(startedAt: request.invokedAt, prefetch: Int(request.prefetch)))
    case (.completed(_, .ok), let request?) where request.kind == .cancel && request.session >= 0:
      // Deliveries that were in flight may have been requeued unseen.
      queues[Int(request.queue)].unsubscribe(SessionID(UInt32(request.session)), at: at)
    case (.sessionLost(let session, _), _) where !disturbance.isOver:
      for queue in queues.indices { queues[queue].unsubscribe(session, at: at) }
    case (.fault(let fault), _)
    where !record.criteria.rules.ignoresHarmlessFaults || entry.event.at <= entry.quietFrom:
      note(fault, at: at)
    case (.broker(let seen), _) where !disturbance.isOver: note(seen, at: at, record.index)
    default: break
    }
  }

  private mutating func note(_ fault: FaultEvent, at: Int64) {
    if fault.stage == .began { interruptAll(at: at) }
    lastDisturbedAt = at
    if fault.name == "pause" { firstPausedAt = min(firstPausedAt, at) }
    if fault.name == "resume" {
      let since = firstPausedAt
      for queue in queues.indices { queues[queue].postponeLosses(since: since, to: at) }
    }
    if fault.name == "cut-clients" { wereClientsCut = true }
  }

  private mutating func note(_ seen: BrokerEvent, at: Int64, _ index: HistoryIndex) {
    switch seen.kind {
    case .leader:
      guard let id = seen.queue, let queue = try? index.place(of: id) else { return }
      queues[queue].leaders += seen.node.map { [$0] } ?? []
    case .nodeDown, .partitioned: break
    case .nodeState:
      guard case .node(let state) = seen.evidence, state.hasProcess == false else { return }
    default: return
    }
    guard !disturbance.isNone else { return }
    interruptAll(at: at)
    lastDisturbedAt = at
  }

  private mutating func interruptAll(at: Int64) {
    let isFirst = lastDisturbedAt == Int64.min
    for queue in queues.indices { queues[queue].interruptAll(at: at, isFirst: isFirst) }
  }
}
