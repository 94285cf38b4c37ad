import Environment
import Harness
import Operations

/// Follows the clients of a history and collects the stalls of those on healthy nodes.
///
/// Events update counters; once per second of the history all clients are compared with the
/// deadline. Every change of the cluster restarts all clocks.
struct ProgressMonitor: Sendable {
  /// A client that made no progress for a whole deadline.
  struct Stall: Sendable {
    var queue: Int
    var witness: Witness
    /// Whether a resource alarm, which no history records, would explain it.
    var mayBeAlarm = false
    /// A node that logged an alarm, without whose time the stall is shorter than the deadline.
    var alarmedNode: NodeID?
  }

  private struct Client: Sendable {
    var description: ClientDescription
    var queue: Int
    var session: SessionID?
    var publisher = PublisherProgress()
    var consumer = ConsumerProgress()
    var isReported = false
    /// Whether a stall during a logged alarm has been collected.
    var wasBlocked = false
    /// A stall that has not ended, although it is no violation so far.
    var suspicion: Stall?
    /// Whether it was owed progress when the load ended.
    var wasOwedAtEnd = false
    /// Whether a consumer with a higher priority may get all messages.
    var isOutranked = false
  }
  /// A backlog of this many messages may raise a memory alarm.
  private static let largeBacklog = 10_000

  /// A client that makes no progress for this long is suspected.
  private static let patience = Duration.seconds(5)

  /// How long publishers may stay blocked after an alarm has ended.
  private static let unblockingTime = Duration.seconds(5)

  private let rules: Rules
  private let alarms: AlarmLog
  private let origin: Int64
  private let record: HistoryRecord
  private var deadline: Duration { condition.progressDeadline }
  /// By queue: whether a nack is a proper answer, because it or a queue with the same binding
  /// rejects publishes when it is full.
  private var expectsNacks: [Bool] = []
  /// By queue: the nacks that counted as progress.
  private(set) var acceptedNacks: [Int]
  private let hasOwnAlarmLimits: Bool
  private(set) var condition: ClusterCondition
  private(set) var queues: [QueueProgress] = []
  private(set) var stalls: [Stall] = []
  private var clients: [Client] = []
  /// By client number and by session number: the place in `clients`.
  private var clientPlaces: [Int?]
  private var sessionPlaces: [Int?] = []

  private var phase = Phase.setup
  private var nextSample = Instant.zero
  private var sampledChange: Instant?
  private var lastConfirm = Instant.zero

  /// Nil if the plan does not have the queues of the header.
  init?(_ plan: LivenessPlan, of record: HistoryRecord) {
    let (index, header) = (record.index, record.header)
    (self.record, rules, alarms) = (record, record.criteria.rules, record.criteria.alarms)
    origin = header.originUnixNanoseconds
    let rejecting = Set(
      plan.queues.filter(\.dropPolicy.rejectsPublishes).map { $0.options.fanOut ?? $0.id })
    acceptedNacks = Array(repeating: 0, count: header.queues.count)
    hasOwnAlarmLimits = plan.cluster.configuration.settings.contains {
      $0.key.hasPrefix("vm_memory_high_watermark") || $0.key.hasPrefix("disk_free_limit")
    }
    condition = ClusterCondition(plan, nodes: header.nodes)
    clientPlaces = Array(repeating: nil, count: index.clientBound)
    let planned = Dictionary(plan.queues.map { ($0.id, $0) }) { first, _ in first }
    for (queue, recorded) in zip(header.queues, record.queues) {
      guard let found = planned[queue.id] else { return nil }
      queues.append(QueueProgress(found, operations: recorded.operations, rules: rules))
      expectsNacks.append(
        rules.expectsNacksPerQueue
          ? rejecting.contains(found.options.fanOut ?? found.id) : !rejecting.isEmpty)
    }
    for client in header.clients where index.lists(client.id) {
      guard let queue = try? index.place(of: client.queue) else { return nil }
      clientPlaces[Int(client.id.rawValue)] = clients.count
      clients.append(Client(description: client, queue: queue))
      clients[clients.count - 1].isOutranked =
        queues[queue].plan.usage?.ranksConsumers == true && client.node != header.nodes.max()
      if client.role == .consumer { queues[queue].consumers += 1 }
    }
  }

  /// The clients that never recovered from a stall which could not be judged: a fault stayed in
  /// force, or there was too little traffic.
  var unrecovered: [Stall] {
    clients.compactMap { client in
      guard let stall = client.suspicion else { return nil }
      let isQueueAtFault = stall.witness.symptom == .noDeliveries
      if isQueueAtFault, queues[stall.queue].lastPush > stall.witness.to { return nil }
      let isLong = stall.witness.to - stall.witness.from >= deadline
      return isLong || !client.wasOwedAtEnd ? stall : nil
    }
  }

  mutating func take(_ step: HistoryRecord.Step, _ row: Int32, at now: Instant)
    throws(CheckerFailure)
  {
    if now >= nextSample { sample(at: now) }
    switch step {
    case .published, .written, .answered, .alsoAnswered, .completed:
      try take(step, publish: row, at: now)
    case .requested, .requestCompleted: try take(step, record.requests[Int(row)])
    case .delivered:
      let hold = record.holds[Int(row)]
      queues[Int(hold.queue)].deliver(hold, at: now)
      guard hold.isPushed else { return }
      queues[Int(hold.queue)].lastPush = now
      guard let place = place(of: hold.session) else { return }
      clients[place].consumer.receive()
      clients[place].suspicion = nil
    case .settled:
      let hold = record.holds[Int(row)]
      if hold.isPushed, let place = place(of: hold.session) { clients[place].consumer.settle() }
    case .timeline: try observeCluster(record.timeline[Int(row)].event)
    case .requestWritten, .other: break
    }
  }

  private mutating func observeCluster(_ event: TimedEvent) throws(CheckerFailure) {
    switch event.event {
    case .sessionOpened(let opening): try open(opening)
    case .sessionLost(let session, _):
      if let place = place(of: Int32(session.rawValue)) { setSession(nil, of: place) }
    case .phase(let next):
      sample(at: event.at)
      phase = next
    case .fault where phase == .load:
      for place in queues.indices { queues[place].isTested = false }
    case .broker(let found) where found.kind == .undrained:
      guard let queue = found.queue, let counts = found.emptiness?.queues, !counts.isEmpty,
        counts.allSatisfy({ ($0.ready ?? 0) > 0 })
      else { break }
      let place = try record.index.place(of: queue)
      queues[place].countReady()
      nextSample = event.at
    default: break
    }
    condition.observe(event)
  }

  // MARK: - Clients

  /// The client whose current session it is.
  private func place(of session: Int32) -> Int? {
    guard sessionPlaces.indices.contains(Int(session)), let place = sessionPlaces[Int(session)]
    else { return nil }
    return clients[place].session == SessionID(UInt32(session)) ? place : nil
  }

  private func place(of client: ClientID) throws(CheckerFailure) -> Int {
    let number = Int(client.rawValue)
    guard number < clientPlaces.count, let place = clientPlaces[number] else {
      throw CheckerFailure("an event names client \(client), which the header does not list")
    }
    return place
  }

  private mutating func open(_ opening: SessionOpening) throws(CheckerFailure) {
    let number = try sessionPlaces.place(of: opening.session, adding: nil)
    let client = try place(of: opening.client)
    sessionPlaces[number] = client
    clients[client].description.node = opening.node
    setSession(opening.session, of: client)
  }

  private mutating func setSession(_ session: SessionID?, of place: Int) {
    clients[place].session = session
    clients[place].publisher.endSession()
    clients[place].consumer = ConsumerProgress()
  }

  private mutating func take(_ step: HistoryRecord.Step, _ request: RequestRecord)
    throws(CheckerFailure)
  {
    let client = try place(of: ClientID(UInt32(request.client)))
    if step == .requestCompleted {
      guard request.kind == .consume, request.outcome == .answered else { return }
      return clients[client].consumer.setSubscribed(true)
    }
    clients[client].queue = Int(request.queue)
    // A consumer asks for nothing while it is subscribed, except to cancel.
    clients[client].consumer.setSubscribed(false)
    if request.kind == .consume, request.prefetch == 0 {
      queues[Int(request.queue)].hasUnlimitedConsumer = true
    }
  }

  private mutating func take(
    _ step: HistoryRecord.Step, publish number: Int32, at now: Instant
  ) throws(CheckerFailure) {
    let message = record.messages[Int(number)]
    let (client, queue) = (try place(of: message.message.client), Int(message.queue))
    switch step {
    case .published:
      clients[client].queue = queue
      clients[client].publisher.publish(at: now)
    case .completed where message.isConfirmed:
      queues[queue].confirm(
        publishedAt: message.invokedAt.instant, at: now, calmSince: condition.lastChange)
      succeed(client)
      lastConfirm = now
    case .completed where message.flags.contains(.closedInOrder): succeed(client)
    // A commit that a full queue has refused.
    case .completed
    where message.outcome == .nacked && !message.flags.contains(.numbered) && expectsNacks[queue]
      && queues[queue].plan.usage != nil:
      succeed(client)
    case .completed: clients[client].publisher.fail(at: now, calmSince: condition.lastChange)
    case _ where place(of: message.session) == nil: break
    case .written:
      guard message.flags.contains(.numbered), queues[queue].plan.kind == .quorum else { return }
      clients[client].publisher.write(number, at: now)
    default:
      // A confirm that comes after its publish timed out is progress too.
      clients[client].publisher.answer(number, isReturned: message.followsReturn)
      let isReturned = rules.outagesNeedConfirm && message.flags.contains(.returned)
      let isAck = message.flags.contains(.acked) && !isReturned
      guard step == .answered, isAck || expectsNacks[queue] else { return }
      succeed(client)
      guard !isAck else { return lastConfirm = now }
      acceptedNacks[queue] += 1
      queues[queue].reject(at: now)
    }
  }

  private mutating func succeed(_ client: Int) {
    clients[client].publisher.succeed()
    clients[client].suspicion = nil
  }

  // MARK: - Samples

  private mutating func sample(at now: Instant) {
    nextSample = now + .seconds(1)
    guard phase != .setup, phase != .done else { return }
    if sampledChange != condition.lastChange { restartClocks() }
    let isDue = now - condition.lastChange >= deadline
    for place in queues.indices {
      queues[place].sample(at: now)
      queues[place].isHeld = false
      if isDue, phase == .load, !queues[place].healthyNodes.isEmpty {
        queues[place].isTested = true
      }
    }
    for place in clients.indices where clients[place].consumer.held > 0 {
      queues[clients[place].queue].isHeld = true
    }
    for place in clients.indices { sample(client: place, at: now) }
  }

  private mutating func restartClocks() {
    sampledChange = condition.lastChange
    for place in queues.indices {
      let plan = queues[place].plan
      queues[place].healthyNodes = condition.healthyNodes(
        for: plan, by: rules.healthyNodes)
      queues[place].reachableNodes = condition.healthyNodes(
        for: plan, by: rules.reachableNodes)
      queues[place].restartClock()
    }
    // A publish to an exchange is confirmed only when all bound queues have taken it.
    for nodes in [\QueueProgress.healthyNodes, \.reachableNodes] {
      let blocked = queues.filter { $0[keyPath: nodes].isEmpty }.compactMap(\.plan.options.fanOut)
      for place in queues.indices
      where queues[place].plan.options.fanOut.map(blocked.contains) == true {
        queues[place][keyPath: nodes] = []
      }
    }
    for place in clients.indices { clients[place].consumer.restartClock() }
  }

  private mutating func sample(client place: Int, at now: Instant) {
    let queue = queues[clients[place].queue]
    let isHealthy = queue.healthyNodes.contains(clients[place].description.node)
    let isReachable = queue.reachableNodes.contains(clients[place].description.node)
    // The active consumer may be working, or be on a node that cannot be reached.
    let mayWait =
      (queue.deliversToOneConsumer || clients[place].isOutranked)
      && (queue.isHeld || queue.reachableNodes.count < record.header.nodes.count)
    clients[place].consumer.sample(
      isOwed: isReachable && !mayWait, deliveries: queue.offers, backlog: queue.backlog, at: now)
    if phase == .load, rules.findsStalledClients {
      clients[place].wasOwedAtEnd = isHealthy
      if isReachable, let found = suspicion(of: clients[place], at: now) {
        clients[place].suspicion = found
      }
    }
    guard isHealthy, !clients[place].isReported,
      let stall = stall(of: clients[place], at: now, deadline: deadline)
    else { return }
    if stall.alarmedNode == nil {
      clients[place].isReported = true
      stalls.append(stall)
    } else if !clients[place].wasBlocked {
      clients[place].wasBlocked = true
      stalls.append(stall)
    }
  }

  private func suspicion(of client: Client, at now: Instant) -> Stall? {
    if let stall = stall(of: client, at: now, deadline: Self.patience) {
      return stall.witness.symptom == .unansweredPublish ? nil : stall
    }
    guard let idle = client.consumer.idle, !client.isOutranked, now - idle.since >= Self.patience,
      queues[client.queue].hasPassedOver(idle)
    else { return nil }
    return makeStall(
      .starvedConsumer, client, "received nothing while others did", from: idle.since, to: now)
  }

  private func stall(of client: Client, at now: Instant, deadline: Duration) -> Stall? {
    let calmSince = condition.lastChange
    if let start = client.publisher.stallStart(calmSince: calmSince, deadline: deadline) {
      let alarm = lastAlarm(before: now)
      let unblocked = client.publisher.stallStart(
        calmSince: max(calmSince, alarm?.unblockedAt ?? calmSince), deadline: deadline)
      var found = makeStall(
        .noConfirms, client, "kept publishing in vain", from: unblocked ?? start, to: now)
      if unblocked == nil { found.alarmedNode = alarm?.node }
      found.mayBeAlarm = lastConfirm <= start + .seconds(1) && isAlarmPlausible
      return found
    }
    if let entry = client.publisher.skipped, now - max(entry.writtenAt, calmSince) >= deadline {
      var found = makeStall(
        .unansweredPublish, client,
        "got answers to later publishes, but none to that of \(entry.writtenAt.text)",
        from: max(entry.writtenAt, calmSince), to: now)
      found.witness.operations = [OperationID(record.messages[Int(entry.message)].operation)]
      return found
    }
    guard let idle = client.consumer.idle,
      let starved = queues[client.queue].starvation(of: idle, at: now, deadline: deadline),
      starved.symptom == .noDeliveries || !client.isOutranked
    else { return nil }
    let others = queues[client.queue].offers - idle.deliveries
    let meanwhile = queues[client.queue].plan.kind == .stream ? "appended" : "other consumers"
    return makeStall(
      starved.symptom, client,
      "was subscribed, held no message and received none (\(meanwhile): \(others))",
      from: starved.start, to: now)
  }

  /// Of the alarms that have begun, the one that ends last. An alarm blocks publishers only.
  private func lastAlarm(before now: Instant) -> (node: NodeID, unblockedAt: Instant)? {
    let begun = alarms.periods.filter { $0.from - origin < now.nanoseconds }
    guard let last = begun.max(by: { $0.until < $1.until }) else { return nil }
    let end = Instant(nanoseconds: min(max(last.until - origin, 0), now.nanoseconds))
    return last.until < origin ? nil : (last.node, end + Self.unblockingTime)
  }

  private var isAlarmPlausible: Bool {
    if alarms.isComplete { return false }
    return hasOwnAlarmLimits || condition.faults.lastEvent == nil
      || queues.contains { $0.backlog >= Self.largeBacklog }
  }

  private func makeStall(
    _ symptom: LivenessSymptom, _ client: Client, _ detail: String, from: Instant, to: Instant
  ) -> Stall {
    let (who, queue) = (client.description, queues[client.queue])
    let healthy = queue.healthyNodes.map(\.description).joined(separator: ", ")
    let text =
      ": client \(who.id) of \(queue.plan.name) on \(who.node) \(detail), "
      + "for \((to - from).roundedText) from \(from.text) (healthy nodes: \(healthy))"
    var witness = Witness(symptom, text, from: from, to: to)
    witness.client = who.id
    return Stall(queue: client.queue, witness: witness)
  }
}
