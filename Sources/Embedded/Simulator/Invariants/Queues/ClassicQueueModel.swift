import Broker

/// The specification of a classic queue or a mirrored queue's master, from its start on one node.
struct ClassicQueueModel {
  private var queue: QueueModel
  private let isDurable: Bool
  private var exclusive: ConsumerID?
  /// The message that the last command added.
  private(set) var enqueued: QueuedMessage?

  /// A queue that starts with the messages that it has recovered, or that it held as a mirror.
  init(settings: PlainSettings, contents: QueueContents) throws(Breach) {
    var queue = QueueModel(
      limits: contents.limits, isSingleActive: settings.hasSingleActiveConsumer,
      retainsDeadLetters: false)
    for message in contents.ready {
      try Invariant.deliveryCount.require(
        message.returns > 0, else: "recovered message \(message.number) is not marked redelivered")
      try Invariant.deliveryOrder.require(
        message.number >= queue.nextNumber,
        else: "recovered message \(message.number) is out of order or duplicated")
      queue.nextNumber = message.number
      queue.enqueue(message)
    }
    queue.nextNumber = max(queue.nextNumber, contents.nextNumber)
    self.queue = queue
    isDurable = settings.isDurable
  }

  mutating func check(_ command: PlainCommand, _ outcome: QueueOutcome) throws(Breach) {
    queue.beginCommand(at: outcome.time)
    enqueued = nil
    var stored: [UInt64] = []
    var deferred: [QueueEffect] = []
    if case .consume(let id, _, _, let isExclusive) = command, isRefused(isExclusive) {
      queue.expected.append(.consumeRefused(id))
      return try queue.compare(with: outcome)
    }
    if case .publish(let id, let sequence, let payload, let isPersistent, let timeToLive) = command
    {
      var message = queue.message(payload, timeToLive: timeToLive)
      if admit(message) {
        message.isRecorded = isPersistent && isDurable
        message.returns = outcome.wasBuffered ? 1 : 0
        queue.enqueue(message)
        enqueued = message
        let confirm = QueueEffect.confirm(id, sequence: sequence)
        if message.isRecorded {
          (stored, deferred) = ([message.number], [confirm])
        } else {
          queue.expected.append(confirm)
        }
      } else {
        queue.expected.append(.refused(id, sequence: sequence))
      }
    }
    apply(command)
    queue.endCommand(observed: outcome.effects)
    try Invariant.durableBeforeSend.require(
      outcome.stored == stored && outcome.deferred == deferred,
      else: "wrote messages \(outcome.stored) and deferred \(outcome.deferred.count) confirms, "
        + "expected \(stored) and \(deferred.count)")
    try queue.compare(with: outcome)
    try Invariant.conservation.require(
      outcome.erased == queue.erased,
      else: "erased messages \(outcome.erased) from the journal, expected \(queue.erased)")
    if let observed = outcome.contents { try observed.compare(withModel: queue.contents) }
  }

  private mutating func apply(_ command: PlainCommand) {
    switch command {
    case .consume(let id, let prefetch, let priority, let isExclusive):
      if isExclusive { exclusive = id }
      queue.subscribe(id, prefetch: prefetch == 0 ? UInt32.max : prefetch, priority: priority)
      queue.expected.append(.consuming(id))
    case .setPrefetch(let id, let prefetch):
      queue.consumers.setPrefetch(prefetch == 0 ? UInt32.max : prefetch, of: id)
    case .cancel(let id): queue.cancel(id)
    case .get(let id):
      queue.expire()
      queue.get(for: id)
    case .settle(let id, let numbers): queue.acknowledge(numbers, of: id)
    case .giveBack(let id, let numbers): requeue(numbers, of: id)
    case .discard(let id, let numbers): queue.reject(numbers, of: id)
    case .purge(let session): queue.purge(for: session)
    case .close(let session):
      for id in queue.consumers.ids(where: { $0 == session }) {
        requeue(0...UInt64.max, of: id)
        queue.consumers.cancel(id)
      }
    case .configure(let limits): queue.limits = limits
    case .publish, .touch, .timeout: break
    }
  }

  /// An exclusive consumer is the only one.
  private func isRefused(_ isExclusive: Bool) -> Bool {
    queue.consumers.all.contains { !$0.isCancelled && (isExclusive || $0.id == exclusive) }
  }

  /// Applies `reject-publish` and `reject-publish-dlx`, and returns whether the message fits.
  private mutating func admit(_ message: QueuedMessage) -> Bool {
    queue.expire()
    let limits = queue.limits
    guard limits.overflow == .rejectPublish else { return true }
    var size = queue.backlog.size
    size.add(message)
    guard queue.exceedsLimits((queue.backlog.count + 1, size.bytes(under: limits))) else {
      return true
    }
    if limits.deadLettersRejectedPublishes, limits.deadLettering != .none {
      var letter = message
      letter.dropReason = .maxLength
      queue.expected.append(.deadLetter(letter))
    }
    return false
  }

  private mutating func requeue(_ numbers: ClosedRange<UInt64>, of id: ConsumerID) {
    for var message in queue.consumers.take(numbers, from: id) {
      message.returns += 1
      queue.backlog.insert(message, at: .original)
    }
  }
}
