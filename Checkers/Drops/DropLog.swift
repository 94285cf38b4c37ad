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

  mutating func add(_ trace: Trace, for message: MessageID) -> Int {
    places[message] = traces.count
    traces.append(trace)
    return traces.count - 1
  }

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

/// Records what `DropAnalysis` needs. It runs only if a policy or client choice allows a loss, and
/// keeps about 100 bytes a message.
struct DropLog: Sendable {
  private struct Operation: Sendable {
    var queue: Int
    var action: Action
    var at: Int64
    var session: SessionID?
  }

  private(set) var queues: [QueueExposure]
  private(set) var disturbance: BrokerDisturbance
  private(set) var faults: any DropFaults
  /// What the faults did; empty until `finish`.
  private(set) var effects = FaultEffects()
  /// The messages that reached a dead-letter witness.
  private(set) var witnessed: Set<MessageID> = []
  /// The latest fault or observed failure.
  private(set) var lastDisturbedAt = Int64.min
  /// Whether a client was partitioned from its node, which only heartbeats reveal.
  private(set) var wereClientsCut = false
  private let index: HistoryIndex
  private let rules: Rules
  /// Consumes stay here after they end, because one may be written after its deadline.
  private var operations: [OperationID: Operation] = [:]
  private var dequeues: [OperationID] = []
  private var publishedAt: [MessageID: Int64] = [:]
  private var sessionsLostAt: [SessionID: Int64] = [:]
  private var firstPausedAt = Int64.max

  init(_ index: HistoryIndex, rules: Rules, faults: any DropFaults) {
    self.index = index
    self.rules = rules
    disturbance = BrokerDisturbance(rules: rules)
    self.faults = faults
    queues = Array(repeating: QueueExposure(), count: index.queueCount)
  }

  /// `quietFrom` is when the last disturbance settles, this event included.
  mutating func observe(_ event: TimedEvent, quietFrom: Instant) throws(CheckerFailure) {
    let at = event.at.nanoseconds
    disturbance.observe(event)
    faults.observe(event, quietFrom: quietFrom)
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: at)
    case .written(let written):
      operations[written.operation]?.session = written.session
      subscribe(written, at: at)
    case .completed(let operation, let outcome): complete(operation, outcome, at: at)
    case .delivered(let delivery):
      let queue = try index.place(of: delivery.queue)
      receive(delivery.receipt, from: queue, at: at)
    case .sessionLost(let session, _) where !disturbance.isOver:
      sessionsLostAt[session] = at
      for queue in queues.indices { queues[queue].unsubscribe(session, at: at) }
    case .fault(let fault) where !rules.ignoresHarmlessFaults || event.at <= quietFrom:
      note(fault, at: at)
    case .broker(let seen) where !disturbance.isOver: try note(seen, at: at)
    default: break
    }
  }

  mutating func confirm(_ late: LateConfirm) {
    guard let queue = try? index.place(of: late.queue),
      let place = queues[queue].places[late.message]
    else { return }
    queues[queue].traces[place].confirmedAt = late.at.nanoseconds
  }

  /// Collects the dequeues that never got an answer; called once, after the last event.
  mutating func finish(under effects: FaultEffects) {
    self.effects = effects
    for number in dequeues {
      guard let open = operations[number] else { continue }
      let lostAt = open.session.flatMap { sessionsLostAt[$0] }
      queues[open.queue].unansweredDequeues.append(
        QueueExposure.Dequeue(at: open.at, sessionLostAt: lostAt))
    }
  }

  private mutating func invoke(_ invocation: Invocation, at: Int64) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    operations[invocation.operation] = Operation(queue: queue, action: invocation.action, at: at)
    switch invocation.action {
    case .publish(let message):
      publishedAt[message] = at
      let trace = QueueExposure.Trace(publisher: message.client, invokedAt: at)
      _ = queues[queue].add(trace, for: message)
    case .get, .take, .drain: dequeues.append(invocation.operation)
    case .consume, .cancel: break
    }
  }

  private mutating func subscribe(_ written: Written, at: Int64) {
    guard let open = operations[written.operation], case .consume(let prefetch) = open.action else {
      return
    }
    // A second consume on a session replaces a consumer that the broker cancelled.
    queues[open.queue].unsubscribe(written.session, at: at)
    let place = queues[open.queue].subscriptions.count
    queues[open.queue].subscribers[written.session] = place
    queues[open.queue].subscriptions.append(
      QueueExposure.Subscription(startedAt: open.at, prefetch: Int(prefetch)))
  }

  private mutating func complete(_ operation: OperationID, _ outcome: Outcome, at: Int64) {
    guard let open = operations[operation] else { return }
    switch open.action {
    case .consume: return
    case .cancel:
      // Deliveries that were in flight may have been requeued unseen.
      if case .ok = outcome, let session = open.session {
        queues[open.queue].unsubscribe(session, at: at)
      }
    case .publish(let message):
      guard let place = queues[open.queue].places[message] else { break }
      if outcome.isConfirmed { queues[open.queue].traces[place].confirmedAt = at }
      if case .fail = outcome { queues[open.queue].traces[place].hasFailed = true }
    case .get, .take, .drain:
      if case .info = outcome { return }
      if case .ok(.message(let receipt)) = outcome { receive(receipt, from: open.queue, at: at) }
    }
    operations[operation] = nil
  }

  private mutating func receive(_ receipt: Receipt, from queue: Int, at: Int64) {
    guard let invokedAt = publishedAt[receipt.message] else { return }
    let place: Int
    if let known = queues[queue].places[receipt.message] {
      place = known
    } else {
      let letter = QueueExposure.Trace(
        publisher: receipt.message.client, invokedAt: invokedAt, isDeadLetter: true)
      place = queues[queue].add(letter, for: receipt.message)
    }
    var trace = queues[queue].traces[place]
    trace.firstReceivedAt = min(trace.firstReceivedAt, at)
    trace.lastReceivedAt = max(trace.lastReceivedAt, at)
    trace.deliveries += 1
    queues[queue].traces[place] = trace
    guard let subscriber = queues[queue].subscribers[receipt.session] else { return }
    let horizon = max(queues[queue].subscriptions[subscriber].horizon, invokedAt)
    queues[queue].subscriptions[subscriber].horizon = horizon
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

  private mutating func note(_ seen: BrokerEvent, at: Int64) throws(CheckerFailure) {
    let nodes = seen.node.map { [$0] } ?? []
    switch seen.kind {
    case .queueOperation:
      if case .dropped(let message)? = seen.dropReport { witnessed.insert(message) }
      if seen.dropReport == .bound, let id = seen.queue {
        let queue = try index.place(of: id)
        queues[queue].hasWitness = true
      }
      return
    case .leader:
      guard let id = seen.queue else { return }
      let queue = try index.place(of: id)
      queues[queue].leaders += nodes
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
