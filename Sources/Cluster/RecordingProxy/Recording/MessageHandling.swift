import Environment
import Operations

/// Whether one program acks what it receives.
struct MessageHandling {
  private struct Work {
    var held = 0
    /// Since when it has had a message from the queue without acking any.
    var waitingSince: Instant?
    var lastDelivery = Instant.zero
    var lastDiscard = Instant.zero
  }

  private(set) var lastAck: Instant?
  private(set) var lastDelivery: Instant?
  /// The longest that it took for an ack, with no fault in between.
  private(set) var longestWait = Duration.zero
  /// How long it took for the last such ack.
  private(set) var lastWait = Duration.zero
  private var work: [QueueID: Work] = [:]

  mutating func receive(from queue: QueueID, at now: Instant) {
    var own = work[queue] ?? Work()
    own.held += 1
    own.waitingSince = own.waitingSince ?? now
    own.lastDelivery = now
    work[queue] = own
    lastDelivery = now
  }

  mutating func settle(
    _ kind: SettlementKind, of queue: QueueID, at now: Instant, lastFault: Instant?
  ) {
    guard var own = work[queue] else { return }
    own.held -= 1
    if kind == .discard { own.lastDiscard = now }
    if kind == .ack {
      if let since = own.waitingSince, lastFault ?? .zero <= since {
        lastWait = now - since
        longestWait = max(longestWait, lastWait)
      }
      own.waitingSince = own.held > 0 ? now : nil
      lastAck = now
    }
    work[queue] = own
  }

  /// A delivery went back to its queue with its channel.
  mutating func abandon(_ queue: QueueID) {
    work[queue]?.held -= 1
    if work[queue]?.held == 0 { work[queue]?.waitingSince = nil }
  }

  /// The queue whose messages it has held or requeued for longest, if that is over `patience`.
  /// It is not certain that the program is stuck if it rejects them, acks on other queues, or has
  /// yet to finish its first.
  func stall(at now: Instant, patience: Duration)
    -> (queue: QueueID, since: Instant, isCertain: Bool)?
  {
    let stalls = work.compactMap { queue, own -> (QueueID, Instant, Bool)? in
      guard let since = own.waitingSince, now - since > patience,
        own.held > 0 || now - own.lastDelivery < patience
      else { return nil }
      let isOnFirst = lastAck == nil && own.held > 0
      let isBusy = max(own.lastDiscard, lastAck ?? .zero) > since + patience
      return (queue, since, !isOnFirst && !isBusy)
    }
    return stalls.min { $0.1 < $1.1 }
  }
}
