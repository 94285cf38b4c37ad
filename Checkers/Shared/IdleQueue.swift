import Environment
import Harness
import Record

extension QueueRecord.DrainAttempt {
  /// How long a queue must be idle before its counts are compared.
  static let quiet = Duration.seconds(5)

  /// Whether the queue was idle for long enough, also after another change.
  func isQuiet(since change: Instant) -> Bool {
    max(lastActivity, lastSettlement, change) + Self.quiet <= at
  }

  /// Why the harness may have missed traffic in the quiet period.
  func doubt(by lag: HarnessLag) -> String? {
    lag.doubt(from: at.earlier(by: Self.quiet), to: at, unseen: Self.quiet)
  }
}
