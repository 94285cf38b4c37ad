import Environment
import Harness
import Judging
import Operations

/// The sign of `cancel-leaves-backlog`: after a consumer had cancelled, the next one first received
/// a new message, and only then those that had waited.
struct SkippedBacklogs {
  /// How long after a cancel its crash may be logged.
  private static let crashDelay = Duration.seconds(10)

  /// The waiting messages, and those that overtook them.
  private(set) var messages: Set<MessageID> = []
  /// When a message first overtook others.
  private var since: Instant?
  private var cancels: [Instant] = []
  private let nacked: Set<MessageID>

  init(of queue: QueueID, in events: [TimedEvent]) {
    nacked = Set(PublishAnswer.all(of: queue, in: events).filter { !$0.isConfirm }.map(\.message))
    var published: [MessageID: Instant] = [:]
    var deliveries: [(receipt: Receipt, at: Instant)] = []
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { published[message] = timed.at }
        if call.action == .cancel { cancels.append(timed.at) }
      case .delivered(let delivery) where delivery.queue == queue:
        deliveries.append((delivery.receipt, timed.at))
      default: break
      }
    }
    // The first delivery of each consumer's turn.
    let turns = deliveries.indices.filter {
      $0 == 0 || deliveries[$0].receipt.session != deliveries[$0 - 1].receipt.session
    }
    for (former, turn) in zip(turns, turns.dropFirst()) {
      let (start, first) = (deliveries[former].at, deliveries[turn])
      guard !first.receipt.redelivered, let publishedAt = published[first.receipt.message],
        cancels.contains(where: { start <= $0 && $0 <= first.at })
      else { continue }
      let later = deliveries[turn...].map(\.receipt.message)
      let waiting = later.filter { published[$0].map { $0 < publishedAt } == true }
      guard let last = waiting.last, let end = later.firstIndex(of: last) else { continue }
      messages.formUnion(later[...end])
      since = since ?? first.at
    }
  }

  /// Whether only these messages are out of order. Once one has overtaken others, the queue has
  /// lost count of what it delivered, and any redelivery may lack its flag.
  ///
  /// `crash` is when an assertion of the queue or a mirror first failed. If that followed a cancel,
  /// the queue's processes go on crashing and restarting. That reorders messages, rejects publishes
  /// and closes channels, but explains no loss.
  func explain(_ queue: QueueResult, crashedAt crash: Instant?) -> Bool {
    let broken = crash.flatMap { crash in
      cancels.first { crash.earlier(by: Self.crashDelay) <= $0 && $0 <= crash }
    }
    guard let first = [since, broken].compactMap(\.self).min() else { return false }
    return queue.deciding.filter(queue.violates).allSatisfy { guarantee in
      (queue.finding(guarantee)?.witnesses ?? []).allSatisfy { witness in
        let isBroken = broken.map { $0 <= witness.to } == true
        switch guarantee {
        case .channelOrder, .priorityOrder, .linearizableFIFO:
          return isBroken || witness.message.map(messages.contains) == true
        case .flaggedRedelivery, .noInternalErrors: return first <= witness.to
        case .queueLimits: return isBroken && witness.message.map(nacked.contains) == true
        default: return guarantee == .cleanLogs
        }
      }
    }
  }
}
