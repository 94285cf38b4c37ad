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
  }
  private struct OpenOperation: Sendable {
    enum Kind: Sendable { case publish, consume, other }
    var kind: Kind
    var client: Int
    var queue: Int
    var invokedAt: Instant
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
  private let index: HistoryIndex
  private let deadline: Duration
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
  private var operations = OperationWindow<OpenOperation>()
  private var phase = Phase.setup
  private var nextSample = Instant.zero
  private var sampledChange: Instant?
  private var lastConfirm = Instant.zero

  /// Nil if the plan does not have the queues of the header.
  init?(_ plan: LivenessPlan, header: HistoryHeader, rules: Rules, alarms: AlarmLog) {
    let index = HistoryIndex(header: header)
    self.index = index
    self.rules = rules
    self.alarms = alarms
    origin = header.originUnixNanoseconds
    deadline = plan.progressDeadline
    let rejecting = Set(
      plan.queues.filter(\.dropPolicy.rejectsPublishes).map { $0.options.fanOut ?? $0.id })
    acceptedNacks = Array(repeating: 0, count: header.queues.count)
    hasOwnAlarmLimits = plan.cluster.configuration.settings.contains {
      $0.key.hasPrefix("vm_memory_high_watermark") || $0.key.hasPrefix("disk_free_limit")
    }
    condition = ClusterCondition(plan, nodes: header.nodes)
    clientPlaces = Array(repeating: nil, count: index.clientBound)
    let planned = Dictionary(plan.queues.map { ($0.id, $0) }) { first, _ in first }
    for queue in header.queues {
      guard let found = planned[queue.id] else { return nil }
      queues.append(QueueProgress(found, rules: rules))
      expectsNacks.append(
        rules.expectsNacksPerQueue
          ? rejecting.contains(found.options.fanOut ?? found.id) : !rejecting.isEmpty)
    }
    for client in header.clients where index.lists(client.id) {
      guard let queue = try? index.place(of: client.queue) else { return nil }
      clientPlaces[Int(client.id.rawValue)] = clients.count
      clients.append(Client(description: client, queue: queue))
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

  @inline(__always)
  mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    let now = event.at
    if now >= nextSample { sample(at: now) }
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: now)
    case .completed(let operation, let outcome): try complete(operation, outcome, at: now)
    case .written(let written):
      guard written.sequence > 0, let place = place(of: written.session),
        queues[clients[place].queue].plan.kind == .quorum
      else { break }
      try clients[place].publisher.write(written, at: now)
    case .answered(let answer): receive(answer, at: now)
    case .delivered(let delivery):
      let queue = try index.place(of: delivery.queue)
      queues[queue].deliver(delivery.receipt, at: now)
      queues[queue].lastPush = now
      if let place = place(of: delivery.receipt.session) {
        clients[place].consumer.receive(delivery.receipt.tag)
        clients[place].suspicion = nil
      }
    case .settled(let settlement):
      if let place = place(of: settlement.session) { clients[place].consumer.settle(settlement) }
    case .sessionOpened(let opening): try open(opening)
    case .sessionLost(let session, _):
      if let place = place(of: session) { setSession(nil, of: place) }
    default: try observeCluster(event)
    }
  }

  private mutating func observeCluster(_ event: TimedEvent) throws(CheckerFailure) {
    switch event.event {
    case .phase(let next):
      sample(at: event.at)
      phase = next
    case .fault where phase == .load:
      for place in queues.indices { queues[place].isTested = false }
    case .broker(let found) where found.kind == .undrained:
      guard let queue = found.queue, let counts = found.emptiness?.queues, !counts.isEmpty,
        counts.allSatisfy({ ($0.ready ?? 0) > 0 })
      else { break }
      let place = try index.place(of: queue)
      queues[place].countReady()
      nextSample = event.at
    default: break
    }
    condition.observe(event)
  }

  // MARK: - Clients

  private func place(of session: SessionID) -> Int? {
    let number = Int(session.rawValue)
    guard number < sessionPlaces.count, let place = sessionPlaces[number] else { return nil }
    return clients[place].session == session ? place : nil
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

  private mutating func invoke(_ invocation: Invocation, at now: Instant) throws(CheckerFailure) {
    let client = try place(of: invocation.client)
    let queue = try index.place(of: invocation.queue)
    var kind = OpenOperation.Kind.other
    clients[client].queue = queue
    if case .publish = invocation.action {
      kind = .publish
      clients[client].publisher.publish(at: now)
    } else {
      // A consumer asks for nothing while it is subscribed, except to cancel.
      clients[client].consumer.setSubscribed(false)
    }
    if case .consume(let prefetch) = invocation.action {
      kind = .consume
      if prefetch == 0 { queues[queue].hasUnlimitedConsumer = true }
    }
    try operations.open(
      invocation.operation, OpenOperation(kind: kind, client: client, queue: queue, invokedAt: now))
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at now: Instant
  ) throws(CheckerFailure) {
    let open = try operations.close(operation)
    let calmSince = condition.lastChange
    switch (open.kind, outcome) {
    case (.publish, .ok):
      queues[open.queue].confirm(publishedAt: open.invokedAt, at: now, calmSince: calmSince)
      clients[open.client].publisher.succeed()
      clients[open.client].suspicion = nil
      lastConfirm = now
    case (.publish, _): clients[open.client].publisher.fail(at: now, calmSince: calmSince)
    case (.consume, .ok): clients[open.client].consumer.setSubscribed(true)
    case (_, .ok(.message(let receipt))): queues[open.queue].deliver(receipt, at: now)
    default: break
    }
  }

  /// A confirm that comes after its publish timed out is progress too.
  private mutating func receive(_ answer: ConfirmAnswer, at now: Instant) {
    guard let place = place(of: answer.session) else { return }
    clients[place].publisher.receive(answer)
    guard answer.positive || expectsNacks[clients[place].queue] else { return }
    clients[place].publisher.succeed()
    clients[place].suspicion = nil
    if answer.positive { lastConfirm = now } else { acceptedNacks[clients[place].queue] += 1 }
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
      queue.deliversToOneConsumer
      && (queue.isHeld || queue.reachableNodes.count < index.header.nodes.count)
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
    guard let idle = client.consumer.idle, now - idle.since >= Self.patience,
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
      found.witness.operations = [entry.operation]
      return found
    }
    guard let idle = client.consumer.idle,
      let starved = queues[client.queue].starvation(of: idle, at: now, deadline: deadline)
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
    return Stall(queue: client.queue, witness: Witness(symptom, text, from: from, to: to))
  }
}
