import Environment
import Harness
import Operations

/// The sign of `delivery-after-close`: the moments at which the broker closed a channel because a
/// consumer had timed out.
struct TimeoutCloses {
  private static let reason = "Timeout value used: "
  /// Sessions that share the connection end with the delivery, and so at nearly the same time.
  private static let nearness = Duration.milliseconds(100)

  private let moments: [Instant]

  init(in events: [TimedEvent]) {
    moments = events.compactMap { timed in
      guard case .sessionLost(_, let reason) = timed.event else { return nil }
      return reason.words.contains(Self.reason) ? timed.at : nil
    }
  }

  /// Whether each of these breaches is an unexpected delivery at such a close.
  func explain(_ breaches: [Witness]) -> Bool {
    !breaches.isEmpty
      && breaches.allSatisfy { breach in
        let near = breach.to.earlier(by: Self.nearness)...breach.to + Self.nearness
        return breach.text.contains("which nobody asked for")
          && moments.contains(where: near.contains)
      }
  }
}
