import DequeModule
package import Environment
import Mirroring

/// What is fixed for a plain queue when it is declared.
package struct PlainSettings: Hashable, Sendable {
  /// The number under which the queue writes to the journal.
  package var group: UInt32
  /// Whether persistent messages outlive the node's process.
  package var isDurable = true
  /// Whether only one consumer at a time gets messages, the others being its reserve.
  package var hasSingleActiveConsumer = false
  /// Whether the queue ends with its last consumer.
  package var endsWithConsumers = false

  /// A durable queue with any number of consumers.
  package init(group: UInt32) {
    self.group = group
  }
}

/// A queue that lives on one node, by the rules of RabbitMQ's classic queues without priorities.
///
/// Persistent messages go to the journal, and are confirmed when they are durable there:
///
///     queue.apply(.publish(…), at: now, into: &output)
///     output.write(to: &journal, holding: &durable)
package struct PlainQueue: Sendable {
  let settings: PlainSettings
  /// What arguments and policies ask for.
  package internal(set) var limits: QueueLimits
  var now = Instant(nanoseconds: .min)
  var lastUse = Instant(nanoseconds: .min)
  var nextNumber: UInt64 = 1
  var ready = ReadyMessages()
  var consumers: Consumers
  /// The consumer that is to be alone.
  var exclusive: ConsumerID?
  /// Whether it is a master, and reports its changes in `PlainOutput.changes`.
  var isMirrored = false
  /// Whether new messages count as redelivered, as those that a promoted mirror had buffered.
  var marksRedelivered = false

  /// An empty queue.
  package init(settings: PlainSettings, limits: QueueLimits = QueueLimits()) {
    self.settings = settings
    self.limits = limits
    consumers = Consumers(hasSingleActive: settings.hasSingleActiveConsumer)
  }

  /// The queue with the messages that the journal had of it. Somebody may have seen any of them.
  package init(
    settings: PlainSettings, limits: QueueLimits = QueueLimits(), recovered: RecoveredGroup
  ) {
    self.init(settings: settings, limits: limits)
    load(recovered.records.lazy.map { MirroredMessage($0) })
  }

  /// Does what somebody asks for at `time`.
  package mutating func apply(
    _ command: PlainCommand, at time: Instant, into output: inout PlainOutput
  ) {
    if lastUse.nanoseconds == .min { lastUse = time }
    now = max(now, time)
    switch command {
    case .publish(let session, let sequence, let payload, let isPersistent, let timeToLive):
      let message = QueuedMessage(
        payload: payload, number: nextNumber,
        expiry: limits.expiry(at: now, timeToLive: timeToLive))
      publish(message, isPersistent, session, sequence, &output)
    case .settle(let id, let numbers):
      release(numbers, of: id) { $0.forget($1, &output) }
    case .giveBack(let id, let numbers):
      release(numbers, of: id) { $0.restore($1) }
    case .discard(let id, let numbers):
      release(numbers, of: id) { $0.drop($1, .rejected, &output) }
    case .get(let id): get(for: id, &output)
    case .consume(let id, let prefetch, let priority, let isExclusive):
      guard mayConsume(isExclusive) else { return output.effects.append(.consumeRefused(id)) }
      if isExclusive { exclusive = id }
      consumers.add(id, prefetch: Self.bounded(prefetch), priority: priority)
      output.effects.append(.consuming(id))
      chooseActive(&output)
      consumers.updateLine(of: id)
    case .setPrefetch(let id, let prefetch):
      consumers.setPrefetch(Self.bounded(prefetch), of: id)
    case .cancel(let id):
      lastUse = now
      consumers.cancel(id)
      chooseActive(&output)
      output.effects.append(.cancelled(id))
      endIfDeserted(&output)
    case .purge(let session): purge(for: session, &output)
    case .close(let session): close(session, &output)
    case .configure(let limits): self.limits = limits
    case .touch: lastUse = now
    case .timeout: reportDisuse(&output)
    }
    serve(&output)
    keepLength(&output)
  }

  private static func bounded(_ prefetch: UInt32) -> UInt32 { prefetch == 0 ? .max : prefetch }
}

/// What observers ask, without a command.
extension PlainQueue {
  /// How many messages wait.
  package var readyCount: Int { ready.count }
  /// How many bytes the payloads of all messages have, those of consumers included.
  package var bytes: Int { ready.bytes + consumers.heldBytes }
  /// How many messages consumers hold.
  package var heldCount: Int { consumers.heldCount }
  /// How many consumers there are.
  package var consumerCount: Int { consumers.count }
  /// The single active consumer.
  package var active: ConsumerID? { consumers.active }

  /// When `timeout` is due, if nothing else happens before.
  package var nextTimeout: Instant? {
    limits.nextTimeout(
      firstExpiry: ready.first?.expiry, lastUse: consumerCount == 0 ? lastUse : nil)
  }
}

extension PlainQueue {
  /// The same for equal contents, and else most likely not.
  package var digest: UInt64 {
    var digest = ContentDigest()
    for message in ready.returned { digest.add(message) }
    for message in ready.arrived { digest.add(message) }
    return digest.value
  }
}
