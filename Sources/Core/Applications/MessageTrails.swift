import Environment
import Harness
package import Operations
import Record

/// Follows each message of an application through a history.
package struct MessageTrails: Sendable {
  /// The publish times of the messages that may have been in flight under automatic acks.
  struct Exposure {
    let queue: QueueID
    let program: Int
    let from: Instant
    let interruptedAt: Instant
    var capacity: Int
    /// False if a node failed but the consumer stayed connected.
    var isDisconnect = true
  }

  /// A delivery that a program had to handle again, and the time for which it held the first one.
  struct Redelivery {
    let program: Int
    let position: Int
    let held: ClosedRange<Instant>
  }

  /// What the commands did with one queue.
  struct QueueUse {
    /// The programs that asked for its messages, the latest last.
    var consumers: [Int] = []
    var lastAck: Instant?
    var lastDiscard = Instant.zero
    var wasSubscribedAtStop = false
    /// The proxy judges a consumer that holds messages.
    var wasHeldAtStop = false
  }

  private struct Held {
    let position: Int
    let queue: QueueID
    let receipt: UInt32
  }

  private struct Session {
    let owner: Int
    var queue: QueueID?
    var held = 0
    var lostAt: Instant?
  }

  let header: HistoryHeader
  let record: ApplicationRecord
  private(set) var trails: [MessageTrail] = []
  /// The publishes that reached no queue.
  private(set) var unrouted: [(facts: PublishFacts, at: Instant)] = []
  private(set) var exposures: [Exposure] = []
  private(set) var redeliveries: [Redelivery] = []
  private(set) var uses: [QueueID: QueueUse] = [:]
  /// When the first fault began, and when a fault or a node last changed.
  private(set) var faultPeriod: ClosedRange<Instant>?
  /// The events of faults that stop or separate nodes, and of nodes that were seen down.
  private(set) var nodeFailures: [(at: Instant, nodes: [NodeID])] = []
  /// When a node, or a fault other than the kill of a process, last changed.
  private(set) var lastNodeChange = Instant.zero
  /// When faults killed a process, and the queue type that it serves.
  private(set) var processKills: [(at: Instant, kind: QueueKind)] = []
  /// The faults, polls and phases, from which the effects follow.
  private var clusterEvents: [TimedEvent] = []
  private(set) var drainedAt: [QueueID: Instant] = [:]
  private(set) var purgedAt: [QueueID: Instant] = [:]
  private(set) var idleness = QueueIdleness()
  /// When Stoat began to stop the programs.
  private(set) var stoppedAt = Instant(nanoseconds: .max)
  private var positions: [MessageID: Int] = [:]
  private var open: [OperationID: Invocation] = [:]
  private var held: [DeliveryTag: Held] = [:]
  private var sessions: [SessionID: Session] = [:]
  /// By owner: how many deliveries it holds.
  private var holdings: [Int]
  /// By owner: the positions of what it has published while holding, since its last ack.
  private var awaitingAck: [[Int]]
  /// By owner.
  private var lastPublishes: [Instant]
  private var receipts: UInt32 = 0
  /// The sessions that subscribe with automatic acks.
  private var automatic:
    [(session: SessionID, client: ClientID, queue: QueueID, horizon: Instant)] = []
  /// The publish time of the latest message that each queue has delivered.
  private var horizons: [QueueID: Instant] = [:]

  package init(header: HistoryHeader, record: ApplicationRecord) {
    self.header = header
    self.record = record
    holdings = Array(repeating: 0, count: record.helper + 1)
    awaitingAck = holdings.map { _ in [] }
    lastPublishes = holdings.map { _ in .zero }
  }

  func program(of client: ClientID) -> Int {
    record.owners.dropFirst(Int(client.rawValue)).first ?? 0
  }

  /// What the faults did; nil before rules 4, which use `nodeFailures` and `processKills`.
  func faults(under plan: TestPlan) -> FaultEffectTracker? {
    guard plan.criteria.rules.recordsEffects else { return nil }
    var tracker = FaultEffectTracker(header: header, plan: LivenessPlan(plan))
    for event in clusterEvents { tracker.observe(event) }
    return tracker
  }

  func name(of queue: QueueID) -> String { header.queues.first { $0.id == queue }?.name ?? "" }

  /// Takes the part of apps/publishes.bin at `offset`, after all events. Returns how many bytes
  /// belong to complete entries.
  package mutating func add(publishes bytes: [UInt8], at offset: Int = 0) -> Int {
    PublishFacts.read(bytes, at: offset, version: record.version) { facts, time in
      if facts.unrouted != nil {
        unrouted.append((facts, time))
      } else if let position = positions[facts.message] {
        trails[position].facts = facts
      }
    }
  }

  package mutating func observe(_ timed: TimedEvent) {
    let at = timed.at
    idleness.observe(timed)
    switch timed.event {
    case .invoked(let invocation): invoke(invocation, at: at)
    case .written(let written):
      guard let invocation = open[written.operation], case .consume = invocation.action,
        record.automaticClients.contains(invocation.client.rawValue)
      else { return }
      automatic.append(
        (written.session, invocation.client, invocation.queue, horizons[invocation.queue] ?? .zero))
    case .completed(let operation, let outcome): complete(operation, outcome, at: at)
    case .delivered(let delivery): receive(delivery.receipt, from: delivery.queue, at: at)
    case .settled(let settlement): settle(settlement, at: at)
    case .returned(_, let id):
      if let position = positions[id] { trails[position].isReturned = true }
    case .sessionOpened(let opening):
      sessions[opening.session] = Session(owner: program(of: opening.client))
    case .sessionLost(let id, _):
      expose(at: at, isDisconnect: true) { session, _ in session == id }
      automatic.removeAll { $0.session == id }
      guard let session = sessions[id] else { return }
      holdings[session.owner] -= session.held
      if session.held > 0 { awaitingAck[session.owner] = [] }
      sessions[id] = Session(owner: session.owner, lostAt: at)
    case .fault(let fault):
      clusterEvents.append(timed)
      observe(fault, at: at)
    case .broker(let event):
      if event.kind != .queueOperation { clusterEvents.append(timed) }
      observe(event, at: at)
    case .phase(.drain): clusterEvents.append(timed)
    case .phase(.recovery):
      stoppedAt = at
      for queue in header.queues.map(\.id) where idleness.hasConsumer(queue) {
        uses[queue]?.wasSubscribedAtStop = true
      }
      for id in (0..<UInt32(sessions.count)).map({ SessionID($0) }) {
        guard let session = sessions[id], session.held > 0, let queue = session.queue else {
          continue
        }
        uses[queue]?.wasHeldAtStop = true
      }
    default: break
    }
  }

  private mutating func extendFaultPeriod(to time: Instant) {
    faultPeriod = min(faultPeriod?.lowerBound ?? time, time)...time
  }

  private mutating func observe(_ fault: FaultEvent, at: Instant) {
    extendFaultPeriod(to: at)
    let kind = FaultKind(rawValue: fault.name)
    guard let process = ErlangProcess.allCases.first(where: { $0.fault == kind }) else {
      lastNodeChange = at
      guard fault.stage == .began, kind?.stopsOrSeparatesNodes == true else { return }
      nodeFailures.append((at, fault.nodes))
      return expose(at: at, isDisconnect: false) { _, _ in true }
    }
    guard let type = process.queueType else { return }
    // The process dies at some time between the step's events.
    processKills.append((at, type))
    guard fault.stage == .began else { return }
    let affected = header.queues.filter { $0.kind == type }.map(\.id)
    expose(at: at, isDisconnect: false) { _, queue in affected.contains(queue) }
  }

  private mutating func observe(_ event: BrokerEvent, at: Instant) {
    if event.kind == .nodeDown || event.kind == .nodeUp {
      extendFaultPeriod(to: at)
      lastNodeChange = at
    }
    if event.kind == .nodeDown, let node = event.node { nodeFailures.append((at, [node])) }
    if event.kind == .drained, let queue = event.queue { drainedAt[queue] = at }
    if case .dropped(let id)? = event.dropReport, let position = positions[id] {
      trails[position].isDeadLettered = true
    }
  }

  private mutating func invoke(_ invocation: Invocation, at: Instant) {
    open[invocation.operation] = invocation
    let (queue, owner) = (invocation.queue, program(of: invocation.client))
    switch invocation.action {
    case .publish(let id):
      positions[id] = trails.count
      var trail = MessageTrail(id: id, publishedAt: at, first: MessageTrail.Visit(queue: queue))
      trail.wasPublishedWhileHolding = holdings[owner] > 0
      if holdings[owner] > 0 { awaitingAck[owner].append(trails.count) }
      lastPublishes[owner] = at
      trails.append(trail)
    case .drain: purgedAt[queue] = at
    case .consume, .get:
      guard owner < record.drain, uses[queue]?.consumers.last != owner else { return }
      uses[queue]?.consumers.removeAll { $0 == owner }
      uses[queue, default: QueueUse()].consumers.append(owner)
    default: break
    }
  }

  private mutating func complete(_ operation: OperationID, _ outcome: Outcome, at: Instant) {
    guard let invocation = open.removeValue(forKey: operation) else { return }
    switch (invocation.action, outcome) {
    case (.publish(let id), _):
      guard let position = positions[id] else { return }
      trails[position].completedAt = at
      trails[position].answer =
        switch outcome {
        case .info(.nacked): .nacked
        case .fail(.notWritten): .notSent
        default: outcome.isConfirmed ? .confirmed : .unanswered
        }
    case (_, .ok(.message(let receipt))): receive(receipt, from: invocation.queue, at: at)
    case (.get, .info) where record.automaticClients.contains(invocation.client.rawValue):
      exposures.append(
        Exposure(
          queue: invocation.queue, program: program(of: invocation.client), from: .zero,
          interruptedAt: at, capacity: 1))
    default: break
    }
  }

  private mutating func receive(_ receipt: Receipt, from queue: QueueID, at: Instant) {
    receipts += 1
    guard let position = positions[receipt.message], let owner = sessions[receipt.session]?.owner
    else { return }
    held[DeliveryTag(session: receipt.session, number: receipt.tag)] = Held(
      position: position, queue: queue, receipt: receipts)
    sessions[receipt.session]?.held += 1
    sessions[receipt.session]?.queue = queue
    holdings[owner] += 1
    if queue == trails[position].queue {
      horizons[queue] = trails[position].publishedAt
      for index in automatic.indices where automatic[index].session == receipt.session {
        automatic[index].horizon = trails[position].publishedAt
      }
    }
    var visit = trails[position][queue]
    if visit.isKept, let earlier = visit.consumer {
      let end = visit.state == .acked ? visit.settledAt : sessions[visit.session]?.lostAt ?? at
      let held = visit.deliveredAt...max(visit.deliveredAt, end)
      redeliveries.append(Redelivery(program: Int(earlier), position: position, held: held))
    }
    if visit.state == .discarded { visit.deliveries = 0 }
    if owner != record.drain {
      if visit.isKept { trails[position].secondReceiver = UInt8(owner) }
      if visit.state == .discarded || queue != trails[position].queue {
        trails[position].wasRetried = true
      }
      visit.consumer = UInt8(owner)
      visit.isKept = true
    }
    visit.state = .held
    visit.deliveries += 1
    visit.session = receipt.session
    visit.deliveredAt = at
    trails[position][queue] = visit
  }

  private mutating func settle(_ settlement: Settlement, at: Instant) {
    let tag = DeliveryTag(session: settlement.session, number: settlement.tag)
    guard let delivery = held.removeValue(forKey: tag), let owner = sessions[tag.session]?.owner
    else { return }
    sessions[tag.session]?.held -= 1
    holdings[owner] -= 1
    let (position, queue) = (delivery.position, delivery.queue)
    var visit = trails[position][queue]
    visit.settledAt = at
    if settlement.kind != .ack { visit.isKept = false }
    switch settlement.kind {
    case .ack:
      for publish in exchange(&awaitingAck[owner], with: []) {
        trails[publish].nextAcked = Int32(position)
      }
      trails[position].wasAckedWithoutPublish =
        owner != record.drain && lastPublishes[owner] < visit.deliveredAt
      if !visit.isAcked { visit.isDrained = owner == record.drain }
      visit.state = .acked
      if visit.acks < .max { visit.acks += 1 }
      trails[position].ackedReceipt = trails[position].ackedReceipt ?? delivery.receipt
      if owner != record.drain { uses[queue, default: QueueUse()].lastAck = at }
    case .discard:
      visit.state = .discarded
      trails[position].wasDiscarded = true
      uses[queue]?.lastDiscard = at
    case .requeue, .reject: visit.state = .requeued
    }
    trails[position][queue] = visit
  }

  private mutating func expose(
    at: Instant, isDisconnect: Bool, where isAffected: (SessionID, QueueID) -> Bool
  ) {
    for entry in automatic where isAffected(entry.session, entry.queue) {
      exposures.append(
        Exposure(
          queue: entry.queue, program: program(of: entry.client), from: entry.horizon,
          interruptedAt: at, capacity: .max, isDisconnect: isDisconnect))
    }
  }
}

/// A delivery, by its session and its tag.
package struct DeliveryTag: Hashable, Sendable {
  let session: SessionID
  let number: UInt64

  package init(session: SessionID, number: UInt64) {
    self.session = session
    self.number = number
  }
}
