import Broker

/// The specification of a quorum queue, against which each committed command is checked.
struct QuorumQueueModel {
  private static let unlimitedPrefetch: UInt32 = 2_000

  private var queue: QueueModel
  private let defaultDeliveryLimit: Int?
  private var sessions: [QueueContents.Session] = []
  private var isRefusing = false

  init(settings: QuorumSettings, limits: QueueLimits) {
    queue = QueueModel(
      limits: limits, isSingleActive: settings.hasSingleActiveConsumer, retainsDeadLetters: true)
    defaultDeliveryLimit = settings.defaultDeliveryLimit
  }

  var contents: QueueContents {
    var contents = queue.contents
    contents.sessions = sessions.sorted { $0.id < $1.id }
    contents.isRefusing = isRefusing
    return contents
  }

  mutating func check(_ command: QuorumCommand, _ outcome: QueueOutcome) throws(Breach) {
    let nextNumber = queue.nextNumber
    queue.beginCommand(at: outcome.time)
    apply(command)
    queue.endCommand(observed: outcome.effects)
    updateRefusal()
    do throws(Breach) {
      try queue.compare(with: outcome)
    } catch {
      // A publish that is resent or out of sequence must add nothing.
      guard case .enqueue = command, queue.nextNumber == nextNumber else { throw error }
      throw Breach(.deduplication, error.detail)
    }
    try Invariant.queueReplies.require(
      isRefusing == outcome.isRefusing,
      else: "\(isRefusing ? "accepts" : "rejects") publishes at length \(queue.length.count)")
    if let observed = outcome.contents { try observed.compare(withModel: contents) }
  }

  private mutating func apply(_ command: QuorumCommand) {
    switch command {
    case .open(let id):
      guard !sessions.contains(where: { $0.id == id }) else { return }
      sessions.append(QueueContents.Session(id: id, nextPublish: 1, nextConsumer: 1))
    case .enqueue(let id, let sequence, let payload, let timeToLive):
      publish(queue.message(payload, timeToLive: timeToLive), from: id, sequence: sequence)
    case .consume(let id, let prefetch, let priority):
      if admit(id) { queue.subscribe(id, prefetch: Self.credit(prefetch), priority: priority) }
      if queue.consumers.place(of: id) != nil { queue.expected.append(.consuming(id)) }
    case .setPrefetch(let id, let prefetch):
      queue.consumers.setPrefetch(Self.credit(prefetch), of: id)
    case .cancel(let id): queue.cancel(id)
    case .get(let id): get(for: id)
    case .settle(let id, let numbers): queue.acknowledge(numbers, of: id)
    case .giveBack(let id, let numbers):
      requeue(numbers, of: id, at: deliveryLimit == nil ? .tail : .head)
    case .discard(let id, let numbers): queue.reject(numbers, of: id)
    case .purge(let session): queue.purge(for: session)
    case .close(let session): closeSessions { $0 == session }
    case .nodeRemoved(let node): closeSessions { $0.node == node }
    case .nodeDown(let node): suspendConsumers(on: node)
    case .nodeUp(let node):
      for place in queue.consumers.all.indices
      where queue.consumers.all[place].id.session.node == node {
        queue.consumers.all[place].isSuspended = false
      }
    case .configure(let limits): configure(limits)
    case .deadLettersConfirmed(let numbers):
      queue.deadLetters.confirm(numbers)
      let effects = queue.deadLetters.forward()
      queue.expected += effects
    case .activateByPriority: queue.consumers.usesPriorities = true
    case .touch, .timeout: break
    }
  }

  private static func credit(_ prefetch: UInt32) -> UInt32 {
    prefetch == 0 ? unlimitedPrefetch : prefetch
  }

  private var deliveryLimit: Int? { queue.limits.deliveryLimit ?? defaultDeliveryLimit }

  /// Each publish of a channel is enqueued once, in order, and confirmed whenever it is resent.
  private mutating func publish(_ message: QueuedMessage, from id: SessionID, sequence: UInt64) {
    guard let place = sessions.firstIndex(where: { $0.id == id }) else {
      return queue.expected.append(.unknownSession(id))
    }
    let next = sessions[place].nextPublish
    if sequence > next { return queue.expected.append(.missingPublishes(id, next: next)) }
    if sequence == next {
      sessions[place].nextPublish += 1
      queue.enqueue(message)
    }
    queue.expected.append(.confirm(id, sequence: sequence))
  }

  /// Consumers and gets are deduplicated like publishes. Returns whether `id` is the next one.
  private mutating func admit(_ id: ConsumerID) -> Bool {
    guard let place = sessions.firstIndex(where: { $0.id == id.session }) else {
      queue.expected.append(.unknownSession(id.session))
      return false
    }
    let next = sessions[place].nextConsumer
    if id.number > next { queue.expected.append(.missingConsumers(id.session, next: next)) }
    if id.number == next { sessions[place].nextConsumer += 1 }
    return id.number == next
  }

  private mutating func get(for id: ConsumerID) {
    if queue.consumers.isSingleActive { return queue.expected.append(.getRefused(id)) }
    queue.expire()
    if admit(id) { return queue.get(for: id) }
    // A resent get is answered again while its message is unsettled.
    guard let place = queue.consumers.place(of: id),
      let delivery = queue.consumers.all[place].unacked.first
    else { return }
    let remaining = queue.backlog.count
    queue.expected.append(.got(id, delivery, remaining: remaining))
  }

  private mutating func requeue(
    _ numbers: ClosedRange<UInt64>, of id: ConsumerID, at position: ModelBacklog.Position
  ) {
    for var message in queue.consumers.take(numbers, from: id) {
      message.returns += 1
      if let limit = deliveryLimit, Int(message.returns) > limit {
        queue.drop(message, .deliveryLimit)
      } else {
        queue.backlog.insert(message, at: position)
      }
    }
  }

  private mutating func closeSessions(where isClosed: (SessionID) -> Bool) {
    sessions.removeAll { isClosed($0.id) }
    for id in queue.consumers.ids(where: isClosed) {
      requeue(0...UInt64.max, of: id, at: .head)
      queue.consumers.cancel(id)
    }
  }

  /// A suspended consumer loses its messages, and an active one becomes the last successor.
  private mutating func suspendConsumers(on node: UInt32) {
    for id in queue.consumers.ids(where: { $0.node == node }) {
      requeue(0...UInt64.max, of: id, at: .head)
      guard let place = queue.consumers.place(of: id), !queue.consumers.all[place].isCancelled
      else { continue }
      queue.consumers.all[place].isSuspended = true
      guard id == queue.consumers.active else { continue }
      let former = queue.consumers.all.remove(at: place)
      queue.consumers.all.append(former)
    }
  }

  private mutating func configure(_ limits: QueueLimits) {
    queue.limits = limits
    guard !queue.isAtLeastOnce else { return }
    for letter in queue.deadLetters.takeWaiting() where limits.deadLettering != .none {
      queue.expected.append(.deadLetter(letter))
    }
  }

  /// `reject-publish` begins above a limit, and ends at 80 % of all limits.
  private mutating func updateRefusal() {
    func isHigh(_ value: Int, _ limit: Int?) -> Bool { (5 * value + 3) / 4 > (limit ?? Int.max) }
    let (length, limits) = (queue.length, queue.limits)
    if limits.overflow != .rejectPublish {
      isRefusing = false
    } else if isRefusing {
      isRefusing = isHigh(length.count, limits.maxLength) || isHigh(length.bytes, limits.maxBytes)
    } else {
      isRefusing = queue.exceedsLimits(length)
    }
  }
}
