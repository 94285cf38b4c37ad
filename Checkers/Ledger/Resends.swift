import Harness
import Operations

/// Counts the publishes that repeat an unconfirmed one, and the duplicates that they cause.
struct Resends: Sendable {
  private struct Resend: Sendable {
    var message: MessageID
    var original: MessageID
    var queue: QueueID
  }

  private var tracker: ResendTracker
  private var resends: [Resend] = []

  init() {
    var traffic = Traffic()
    traffic.resendsUnconfirmed = true
    tracker = ResendTracker(traffic)
  }

  mutating func observe(_ event: Event) {
    guard let original = tracker.observe(event), case .invoked(let invocation) = event,
      case .publish(let message) = invocation.action
    else { return }
    resends.append(Resend(message: message, original: original, queue: invocation.queue))
  }

  /// The resends to a queue, and the messages of which more than one attempt was received.
  func count(
    of queue: QueueID, isReceived: (MessageID) -> Bool
  ) -> (resent: Int, duplicated: Int) {
    var (resent, duplicated) = (0, 0)
    var copies: [MessageID: Int] = [:]
    for resend in resends where resend.queue == queue {
      resent += 1
      guard isReceived(resend.message) else { continue }
      let before = copies[resend.original] ?? (isReceived(resend.original) ? 1 : 0)
      copies[resend.original] = before + 1
      if before == 1 { duplicated += 1 }
    }
    return (resent, duplicated)
  }
}
