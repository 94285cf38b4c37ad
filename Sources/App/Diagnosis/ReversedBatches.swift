import Environment
import Harness
import Judging
import Operations

/// The sign of `reversed-deliveries`: a consumer received messages at once and out of order, after
/// a failure or a busy link in which its channel can have missed them.
struct ReversedBatches {
  /// Deliveries with shorter pauses between them are one batch.
  private static let pause = Duration.milliseconds(50)

  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent], after failures: FaultEffects) {
    var published: [MessageID: Instant] = [:]
    var deliveries: [(session: SessionID, message: MessageID, at: Instant)] = []
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { published[message] = timed.at }
      case .delivered(let delivery) where delivery.queue == queue:
        deliveries.append((delivery.receipt.session, delivery.receipt.message, timed.at))
      default: break
      }
    }
    for own in deliveries.grouped(by: \.session) {
      var newest: (message: MessageID, publishedAt: Instant)?
      for (previous, next) in zip(own.prefix(1) + own, own) {
        guard let publishedAt = published[next.message] else { continue }
        guard let overtaker = newest, next.at - previous.at < Self.pause,
          publishedAt <= overtaker.publishedAt
        else {
          newest = (next.message, publishedAt)
          continue
        }
        if failures.occur(from: publishedAt, to: next.at) {
          messages.formUnion([overtaker.message, next.message])
        }
      }
    }
  }

  /// Whether a queue violates only the order, and only with these messages.
  func explain(_ queue: QueueResult) -> Bool {
    queue.deciding.filter(queue.violates).allSatisfy { guarantee in
      let named = queue.finding(guarantee)?.witnesses.map(\.message) ?? []
      return [.channelOrder, .linearizableFIFO].contains(guarantee) && !named.isEmpty
        && named.allSatisfy { $0.map(messages.contains) == true }
    }
  }
}
