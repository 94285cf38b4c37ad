import Environment
import Operations

/// The holds that may not have ended, by the earliest instant at which they can.
struct OpenHolds {
  struct Entry {
    let end: Int64
    let delivery: Int32
    fileprivate let position: UInt32
  }

  private var holds: [Entry] = []
  private var head = 0

  var count: Int { holds.count - head }
  var deliveries: [Int32] { holds[head...].map(\.delivery) }
  var first: Entry? { count > 0 ? holds[head] : nil }

  /// Consumers settle roughly in order, so this moves few elements. `position` orders the
  /// settlements of one instant.
  mutating func insert(_ delivery: Int32, endingAt end: Int64, position: UInt32 = 0) {
    let place =
      holds.last.map { ($0.end, $0.position) <= (end, position) } ?? true
      ? holds.count
      : holds.firstPlace(in: head..<holds.count) { ($0.end, $0.position) <= (end, position) }
    holds.insert(Entry(end: end, delivery: delivery, position: position), at: place)
  }

  mutating func removeAll(endingBy instant: Int64) {
    while let hold = first, hold.end <= instant { removeFirst() }
  }

  mutating func removeFirst() {
    head += 1
    guard head > 64, head > holds.count / 2 else { return }
    holds.removeFirst(head)
    head = 0
  }
}

/// How many messages a pushed consumer may hold, as its subscriptions and its queue change.
struct Credit {
  private static let lateDeliveries = Duration.seconds(1).nanoseconds

  private var requests: ArraySlice<RequestRecord>
  /// The recoveries that may not be over.
  private var recoveries: ArraySlice<QueueFailures.Period>
  private var prefetch = 0
  private var isCancelled = false
  private var subscriptions = 0
  private var largest = 0
  /// Until when deliveries of the subscription before the last can arrive, and its prefetch.
  private var replaced: (until: Int64, prefetch: Int) = (.min, 0)
  private var cancel = (invokedAt: Int64.min, endedAt: Int64.min)
  /// A classic queue gets settlements from another node through a delegate, and a consume directly.
  private let consumeOvertakes: Bool
  private(set) var limit = Int.unlimited

  /// The deliveries that the client has not settled; nil without a second request. The open holds
  /// omit those that a failure or a timeout may have released, whose acks can still give credit.
  private var unsettled: OpenHolds?

  init(of consumer: Consumer, in queue: RecordedQueue, under failures: QueueFailures) {
    unsettled = queue.hasInstants && consumer.requests.count > 1 ? OpenHolds() : nil
    requests = consumer.requests[...]
    consumeOvertakes = queue.hasInstants && queue.record.header.queues[queue.place].kind != .quorum
    recoveries = failures.recoveries.drop { $0.to < consumer.requests.first?.invokedAt ?? .min }
  }

  /// The most messages that one release takes back. An earlier subscription's acks may be lost too.
  var capacity: Int { largest == 0 ? .unlimited : min(.unlimited, largest * min(2, subscriptions)) }

  /// Updates the limit for a delivery that took effect between two instants.
  mutating func advance(from start: Int64, to arrival: Int64, open: inout OpenHolds) {
    while let request = requests.first, request.invokedAt <= arrival {
      requests.removeFirst()
      apply(request, open: &open)
    }
    // A delivery that is read together with the answer to a cancel belongs to the old subscription.
    if arrival <= replaced.until, replaced.prefetch > 0, prefetch < .unlimited {
      replaced.prefetch -= 1
      prefetch += 1
      largest = max(largest, prefetch)
    }
    // A recovery subscribes the consumer again, and does not count what it had received.
    while let recovery = recoveries.first, recovery.to < start {
      recoveries.removeFirst()
      open.removeAll(endingBy: .max)
    }
    var renewals = 1
    for recovery in recoveries {
      if recovery.from > arrival { break }
      renewals = min(.unlimited, renewals + recovery.count)
    }
    limit = prefetch == 0 ? .unlimited : prefetch * renewals
  }

  mutating func receive(_ delivery: Int32, settledAt: Int64) {
    unsettled?.insert(delivery, endingAt: settledAt)
  }

  /// A queue that has ignored the limit dates nothing by it.
  mutating func exceed() { prefetch += 1 }

  private mutating func apply(_ request: RequestRecord, open: inout OpenHolds) {
    guard request.kind == .consume else {
      return (isCancelled, cancel) = (true, (request.invokedAt, request.endedAt))
    }
    if isCancelled, prefetch < .unlimited {
      // The acks for an earlier subscription can give credit to one that reuses its tag.
      open.removeAll(endingBy: (consumeOvertakes ? cancel.invokedAt : request.invokedAt) - 1)
      // After a cancel with `no-wait`, nothing marks the last delivery of the old subscription.
      let isPipelined = cancel.endedAt > request.invokedAt && cancel.endedAt < .max
      replaced = (isPipelined ? cancel.endedAt + Self.lateDeliveries : request.invokedAt, prefetch)
      unsettled?.removeAll(endingBy: request.invokedAt - 1)
      let carried = unsettled?.count ?? 0
      prefetch = max(open.count, carried)
      largest = max(largest, carried + Int(request.prefetch))
    }
    prefetch =
      request.prefetch == 0 ? .unlimited : min(.unlimited, prefetch + Int(request.prefetch))
    largest = max(largest, prefetch)
    subscriptions += 1
    isCancelled = false
  }
}
