import Environment
import Harness
import Judging
import Operations

/// The sign of `overwritten-delivery`: a consumer acked a message that it never received, because
/// it got another one in its place.
struct Substitutions {
  /// How long before its ack the consumer can have received the other message.
  private static let longestHold = Duration.seconds(5)
  private static let clockSkew = Duration.milliseconds(250)

  /// The messages that nobody received.
  private(set) var lost: Set<MessageID> = []
  /// Those that can have come in their place, and that also came at their own turn.
  private(set) var strays: Set<MessageID> = []

  /// `acks` are the undelivered messages whose index a replica had overwritten, each with that
  /// replica's node and the time of the ack that removed it.
  init(
    of queue: QueueID, in events: [TimedEvent],
    acks: [(message: MessageID, node: NodeID, at: Instant)]
  ) {
    var nodes: [SessionID: NodeID] = [:]
    var unflagged: [MessageID: [(node: NodeID?, at: Instant)]] = [:]
    for timed in events where !acks.isEmpty {
      switch timed.event {
      case .sessionOpened(let opening): nodes[opening.session] = opening.node
      case .delivered(let delivery) where delivery.queue == queue && !delivery.receipt.redelivered:
        let receipt = delivery.receipt
        unflagged[receipt.message, default: []].append((nodes[receipt.session], timed.at))
      default: break
      }
    }
    let repeated = unflagged.filter { $0.value.count > 1 }
    for ack in acks {
      let hold = ack.at.earlier(by: Self.longestHold)...ack.at + Self.clockSkew
      let candidates = repeated.filter { _, receipts in
        receipts.contains { $0.node == ack.node && hold.contains($0.at) }
      }
      if !candidates.isEmpty { lost.insert(ack.message) }
      strays.formUnion(candidates.keys)
    }
  }
}
