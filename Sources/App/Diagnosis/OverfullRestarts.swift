import Environment
import Harness
import Judging
import Operations

/// The sign of `restart-drops-head`: when a classic queue's process was replaced, a message was in
/// it, and so were enough later ones to fill it. With priorities, their age does not matter.
struct OverfullRestarts {
  /// Publishers on different nodes overtake each other, and a fault takes time to act.
  private static let slack = Duration.seconds(1)

  private(set) var messages: Set<MessageID> = []

  init(
    of queue: QueueID, limit: Int, hasPriorities: Bool = false, in events: [TimedEvent],
    under restarts: FaultEffects
  ) {
    var published: [MessageID: Instant] = [:]
    var lastDelivered: [MessageID: Instant] = [:]
    for timed in events {
      if case .invoked(let call) = timed.event, call.queue == queue,
        case .publish(let message) = call.action
      {
        published[message] = timed.at
      }
      if let receipt = timed.event.anyReceipt { lastDelivered[receipt.message] = timed.at }
    }
    for restart in restarts.incidents.map(\.from) {
      let earlier = published.filter { $0.value <= restart + Self.slack }
      func survives(_ message: MessageID) -> Bool {
        lastDelivered[message].map { $0 > restart } == true
      }
      let survivors = earlier.filter { survives($0.key) }.values.sorted()
      guard let oldestKept = survivors.dropLast(limit - 1).last else { continue }
      let older = earlier.filter { hasPriorities || $0.value <= oldestKept + Self.slack }.keys
      messages.formUnion(older.filter { lastDelivered[$0] ?? .always <= restart + Self.slack })
    }
  }
}
