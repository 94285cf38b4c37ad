import Harness
import Judging

/// What a sentence about several runs adds to their loss count.
enum AccountRemark {
  /// Such as ` (12 unaccounted, 230 confirmed late)`; empty if the queues have neither.
  static func text(of queues: [QueueResult]) -> String {
    let counts = [
      (queues.reduce(0) { $0 + $1.unaccounted }, "unaccounted"),
      (queues.reduce(0) { $0 + ($1.count(.lateConfirms) ?? 0) }, "confirmed late"),
    ]
    let parts = counts.filter { $0.0 > 0 }.map { "\(Readable.count($0.0)) \($0.1)" }
    return parts.isEmpty ? "" : " (\(parts.joined(separator: ", ")))"
  }
}
