import DequeModule
package import Environment

/// A replicated queue: the state machine that each replica drives with the same log.
///
/// The rules are those of RabbitMQ 3.10's quorum queues, with the consumer priorities of 4.0. Time
/// comes in with the commands, as the leader wrote it down, so that a message expires on all
/// replicas or on none.
package struct QuorumQueue: Sendable {
  let settings: QuorumSettings
  /// What arguments and policies ask for.
  package internal(set) var limits: QueueLimits
  /// The latest time that a command brought; it never goes back, whatever leaders' clocks do.
  var now = Instant(nanoseconds: .min)
  var lastUse = Instant(nanoseconds: .min)
  var nextNumber: UInt64 = 1
  var ready = ReadyMessages()
  /// Ordered by identity.
  var sessions: [QuorumSession] = []
  var consumers: Consumers
  /// Whether publishers were told to stop.
  package internal(set) var isRefusing = false
  var deadLetters = HeldMessages()
  /// The number of the last dead letter that was given out.
  var lastForwarded: UInt64 = 0
  /// How many of those given out are not confirmed.
  var forwardedCount = 0
  /// How many publishes this replica has deduplicated; not part of the replicated state.
  var duplicatePublishes = 0
  var planted: PlantedBugs = []

  /// The most dead letters that are on their way at one time.
  static let forwardLimit = 32

  /// An empty queue.
  package init(settings: QuorumSettings = QuorumSettings(), limits: QueueLimits = QueueLimits()) {
    self.settings = settings
    self.limits = limits
    consumers = Consumers(hasSingleActive: settings.hasSingleActiveConsumer)
  }

  /// Applies the next command of the log, to which the leader gave the time `time`.
  package mutating func apply(
    _ command: QuorumCommand, at time: Instant, into effects: inout [QueueEffect]
  ) {
    if lastUse.nanoseconds == .min { lastUse = time }
    now = max(now, time)
    switch command {
    case .enqueue(let session, let sequence, let payload, let timeToLive):
      enqueue(payload, from: session, sequence: sequence, timeToLive: timeToLive, &effects)
    case .settle(let consumer, let numbers): settle(numbers, of: consumer)
    case .giveBack(let consumer, let numbers): giveBack(numbers, of: consumer, &effects)
    case .discard(let consumer, let numbers): discard(numbers, of: consumer, &effects)
    case .get(let id): get(for: id, &effects)
    case .consume(let id, let prefetch, let priority):
      consume(id, prefetch: prefetch, priority: priority, &effects)
    case .setPrefetch(let id, let prefetch):
      consumers.setPrefetch(Subscriber.bounded(prefetch), of: id)
    case .cancel(let id): cancel(id, &effects)
    case .purge(let session): purge(for: session, &effects)
    case .open(let session): open(session, &effects)
    case .close(let session): close(session, &effects)
    case .nodeDown(let node): suspectNode(node, &effects)
    case .nodeUp(let node): trustNode(node, &effects)
    case .nodeRemoved(let node):
      for session in sessions where session.id.node == node { close(session.id, &effects) }
    case .configure(let limits): configure(limits, &effects)
    case .touch: lastUse = now
    case .timeout: reportDisuse(&effects)
    case .deadLettersConfirmed(let numbers): confirmDeadLetters(numbers, &effects)
    case .activateByPriority: consumers.activatesByPriority = true
    }
    // Any command may have taken the last message from an outranked consumer.
    if consumers.activatesByPriority { chooseActive(&effects) }
    serve(&effects)
    keepLimits(&effects)
  }

  /// Hands out what can be handed out.
  private mutating func serve(_ effects: inout [QueueEffect]) {
    dropExpired(&effects)
    while let (id, delivery) = consumers.handNext(of: &ready) {
      effects.append(.deliver(id, delivery))
      dropExpired(&effects)
    }
  }
}

/// What the leader and observers ask, without a command.
extension QuorumQueue {
  /// How many messages wait.
  package var readyCount: Int { ready.count }
  /// How many bytes the payloads of waiting messages have.
  package var readyBytes: Int { ready.bytes }
  /// How many bytes the payloads of all messages have, with those of consumers and dead letters.
  package var bytes: Int { ready.bytes + consumers.heldBytes + deadLetters.bytes }
  /// How many messages consumers hold.
  package var heldCount: Int { consumers.heldCount }
  /// How many dropped messages have not reached all their queues.
  package var deadLetterCount: Int { deadLetters.count }
  /// How many consumers there are, those of lost nodes included.
  package var consumerCount: Int { consumers.count }
  /// The single active consumer.
  package var active: ConsumerID? { consumers.active }
  /// The open sessions in order; a new leader makes itself known to them.
  package var openSessions: [SessionID] { sessions.map(\.id) }

  /// What a consumer holds from `first` on: its session asks when deliveries were lost on the way.
  package func deliveries(to consumer: ConsumerID, from first: UInt64) -> [Delivery] {
    consumers.place(of: consumer).map { consumers.members[$0].held.deliveries(from: first) } ?? []
  }

  /// The dead letters on their way, which a new leader has to send again.
  package var forwardedDeadLetters: [Delivery] { deadLetters.deliveries(limit: forwardedCount) }

  /// Whether a waiting or unacknowledged message has a TTL. It goes through the whole queue.
  var hasExpiringMessages: Bool {
    let expires: (QueuedMessage) -> Bool = { $0.expiry != Instant.never }
    if ready.returned.contains(where: expires) { return true }
    if ready.arrived.contains(where: expires) { return true }
    return consumers.members.contains { member in
      member.held.deliveries().contains { expires($0.message) }
    }
  }

  /// When the leader has to command `timeout`, if nothing else happens before.
  package var nextTimeout: Instant? {
    limits.nextTimeout(
      firstExpiry: ready.first?.expiry, lastUse: consumerCount == 0 ? lastUse : nil)
  }
}
