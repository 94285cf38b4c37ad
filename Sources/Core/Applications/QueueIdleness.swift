import Environment
import Operations

/// The periods in which a queue had no consumer and no `basic.get`, so that its lease ran.
struct QueueIdleness: Sendable {
  private struct Use {
    /// By client; a client is one channel, on which it may subscribe more than once.
    var consumers: [ClientID: Int] = [:]
    var lastUse = Instant.zero
    /// Each is longer than all later ones, so the first that ends after a time is the longest.
    var periods: [(end: Instant, length: Duration)] = []

    mutating func touch(at time: Instant) {
      if consumers.isEmpty {
        while let last = periods.last, last.length <= time - lastUse { periods.removeLast() }
        periods.append((time, time - lastUse))
      }
      lastUse = time
    }
  }

  private var uses: [QueueID: Use] = [:]
  private var clients: [SessionID: ClientID] = [:]
  private var subscriptions: [ClientID: [QueueID]] = [:]

  mutating func observe(_ timed: TimedEvent) {
    switch timed.event {
    case .invoked(let invocation):
      let (queue, client) = (invocation.queue, invocation.client)
      switch invocation.action {
      case .get: uses[queue, default: Use()].touch(at: timed.at)
      case .consume:
        uses[queue, default: Use()].touch(at: timed.at)
        uses[queue]?.consumers[client, default: 0] += 1
        subscriptions[client, default: []].append(queue)
      case .cancel:
        uses[queue]?.touch(at: timed.at)
        let left = (uses[queue]?.consumers[client] ?? 0) - 1
        uses[queue]?.consumers[client] = left > 0 ? left : nil
      default: break
      }
    case .sessionOpened(let opening): clients[opening.session] = opening.client
    case .sessionLost(let session, _):
      guard let client = clients[session] else { return }
      for queue in subscriptions.removeValue(forKey: client) ?? []
      where uses[queue]?.consumers[client] != nil {
        uses[queue]?.touch(at: timed.at)
        uses[queue]?.consumers[client] = nil
      }
    default: break
    }
  }

  func hasConsumer(_ queue: QueueID) -> Bool { uses[queue]?.consumers.isEmpty == false }

  /// Whether an idle period of at least `length` ended after `start`, or lasted until `end`.
  func wasIdle(_ queue: QueueID, for length: Duration, after start: Instant, until end: Instant)
    -> Bool
  {
    let use = uses[queue] ?? Use()
    return use.periods.first { $0.end > start }?.length ?? .zero >= length
      || (use.consumers.isEmpty && end - use.lastUse >= length)
  }
}
