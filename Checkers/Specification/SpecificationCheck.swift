import Operations

/// Checks one queue's history against `QueueSpecification`, without a search.
///
/// It derives what every linearization must satisfy, so it never rejects a legal history. First it
/// dates the deliveries, and orders those of each message. Then it collects the messages that only
/// a release can explain, and matches them to the releases that the sessions had room for.
struct SpecificationCheck {
  /// Dates and orders refine each other; further rounds hardly find more.
  private static let maxRounds = 3

  private let queue: RecordedQueue
  private let timelines: [ConsumerTimeline]
  private let released: [Redeliveries.ReleasedHold]
  private var found: [SpecificationViolation] = []
  /// The messages whose place in the order is not checked.
  private var ignored: Set<Int32>

  /// `lost` are the losses that the ledger found; nil if it did not run.
  init(_ queue: RecordedQueue, lost: [Int32]?, starts: inout [Int64]) {
    self.queue = queue
    var timelines = queue.consumers.map { ConsumerTimeline(of: $0, in: queue, starts: &starts) }
    let repeated = queue.recorded.messages.filter {
      let last = queue[message: $0].last
      return last >= 0 && queue[delivery: last].previous >= 0
    }
    var redeliveries = Redeliveries(of: repeated, in: queue, timelines: timelines, starts: &starts)
    for _ in 1..<Self.maxRounds where !redeliveries.changed.isEmpty {
      for place in redeliveries.changed.sorted() {
        timelines[place] = ConsumerTimeline(of: queue.consumers[place], in: queue, starts: &starts)
      }
      redeliveries = Redeliveries(of: repeated, in: queue, timelines: timelines, starts: &starts)
    }
    self.timelines = timelines
    released = redeliveries.released
    // The ledger follows only confirmed messages, but a delivered one was in the queue too.
    let lost =
      lost.map { known in
        known
          + queue.recorded.messages.filter {
            let message = queue[message: $0]
            return queue.hasInstants && !message.isConfirmed && !message.flags.contains(.promised)
              && Self.isLost($0, in: queue)
          }
      } ?? queue.recorded.messages.filter { Self.isLost($0, in: queue) }
    ignored = Set(lost)
    found = redeliveries.violations + lost.map { .lost($0) }
    found += timelines.flatMap(\.excess).map { .prefetch($0) }
    found += queue.strays.map {
      .fresh(queue.record.messageID(of: $0), at: queue[delivery: $0].receivedAt)
    }
    for number in queue.recorded.messages where queue[message: number].hasFailed {
      guard let first = queue.chain(of: queue[message: number]).first else { continue }
      found.append(.fresh(queue[message: number].message, at: queue[delivery: first].receivedAt))
    }
  }

  /// The violations as a FIFO queue, or as a queue that may deliver in any order, and the number
  /// of deliveries that need a release.
  func violations(isOrdered: Bool, starts: [Int64]) -> (
    all: [SpecificationViolation], released: Int
  ) {
    let ready = PassedMessages(
      in: queue, timelines: timelines, starts: starts, isOrdered: isOrdered, ignoring: ignored)
    var matcher = ReleaseAssignment(in: queue, timelines: timelines)
    return (
      found + ready.violations + matcher.violations(of: released, ready.unseen),
      released.count + ready.unseen.count
    )
  }

  private static func isLost(_ number: Int32, in queue: RecordedQueue) -> Bool {
    let message = queue[message: number]
    guard !queue.mayDrop, let drainedAt = queue.drainedAt else { return false }
    if message.last < 0 { return message.confirmedAt < drainedAt }
    return !queue[delivery: message.last].isAcked
      && queue.chain(of: message).allSatisfy {
        [.requeued, .abandoned].contains(queue[delivery: $0].end)
      }
  }
}
