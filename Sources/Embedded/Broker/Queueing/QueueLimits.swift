package import Environment

/// What arguments and policies ask of a queue; it may change while the queue lives.
///
/// Length limits count ready messages and their bodies. Under `reject-publish`, a quorum queue
/// nacks once it is over the limit and until it is back at 80%; it treats `reject-publish-dlx` as
/// `drop-head`, as RabbitMQ does. Expiry uses Unix time, so downtime counts towards a TTL and clock
/// skew shifts it.
package struct QueueLimits: Hashable, Sendable {
  /// What happens to a queue that is too long.
  package enum Overflow: UInt8, Hashable, Sendable, CaseIterable {
    /// Messages at its head are dropped.
    case dropHead
    /// Publishers are told to stop, and told again when there is room.
    case rejectPublish
  }

  /// What happens to messages that the queue drops.
  package enum DeadLettering: UInt8, Hashable, Sendable, CaseIterable {
    /// They are gone.
    case none
    /// They are published once more, and may be lost on the way.
    case atMostOnce
    /// They are kept until all queues that they go to have confirmed them. Only together with
    /// `rejectPublish`, else as `atMostOnce`.
    case atLeastOnce
  }

  /// The most messages that may wait in the queue.
  package var maxLength: Int?
  /// The most bytes that the messages waiting in the queue may have.
  package var maxBytes: Int?
  /// Whether `maxBytes` counts only bodies, as in RabbitMQ. Quorum queue logs of earlier releases
  /// were applied counting whole payloads, and must replay that way.
  package var countsBodiesOnly = false
  /// What happens beyond `maxLength` or `maxBytes`.
  package var overflow = Overflow.dropHead
  /// Whether a classic queue dead-letters the publishes that it rejects (`reject-publish-dlx`).
  package var deadLettersRejectedPublishes = false
  /// How long a message may wait.
  package var timeToLive: Duration?
  /// How long the queue lives when nobody uses it.
  package var expiry: Duration?
  /// How often a message may come back before it is dropped.
  package var deliveryLimit: Int?
  /// What happens to dropped messages.
  package var deadLettering = DeadLettering.none

  /// No limits.
  package init() {}

  /// The part of these limits that is safe while the policy behind them may be out of date: the
  /// length limits if they reject publishes, and the declared TTL, which no policy can extend.
  package func provisional(declared: QueueLimits) -> QueueLimits {
    var limits = overflow == .rejectPublish ? self : QueueLimits()
    limits.timeToLive = declared.timeToLive
    limits.expiry = nil
    return limits
  }

  /// How dropped messages really go on.
  var effectiveDeadLettering: DeadLettering {
    deadLettering == .atLeastOnce && overflow == .dropHead ? .atMostOnce : deadLettering
  }

  /// Until when a message may wait that comes at `now`: the shorter time counts.
  func expiry(at now: Instant, timeToLive: Duration?) -> Instant {
    switch (timeToLive, self.timeToLive) {
    case (let own?, let common?): now + min(own, common)
    case (let one?, nil), (nil, let one?): now + one
    case (nil, nil): .never
    }
  }

  /// When the queue has to look at the time again. `lastUse` is nil while somebody uses it.
  func nextTimeout(firstExpiry: Instant?, lastUse: Instant?) -> Instant? {
    var last = firstExpiry ?? .never
    if let expiry, let lastUse { last = min(last, lastUse + expiry) }
    return last == .never ? nil : last + .nanoseconds(1)
  }

  /// Whether so much is over a limit.
  func areExceeded(count: Int, bytes: Int) -> Bool {
    count > maxLength ?? .max || bytes > maxBytes ?? .max
  }

  /// Whether so much is low enough for stopped publishers to go on: at most 80 % of the limits.
  func leaveRoom(count: Int, bytes: Int) -> Bool {
    func isLow(_ value: Int, _ limit: Int?) -> Bool {
      guard let limit else { return true }
      return value <= limit - limit / 5 - (limit % 5 == 0 ? 0 : 1)
    }
    return isLow(count, maxLength) && isLow(bytes, maxBytes)
  }
}

extension Instant {
  /// The expiry of what does not expire.
  package static let never = Instant(nanoseconds: .max)

  /// Whether this instant counts from 1970, and so has the same meaning on every node and after a
  /// restart. Instants before 2001 come from a clock with its own origin, such as a process start.
  var isUnixTime: Bool { nanoseconds >= 1_000_000_000_000_000_000 }
}
