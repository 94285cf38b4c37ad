/// How far a RabbitMQ has been copied to the hosts that need it.
package struct CopyProgress: Sendable {
  /// Whether the copy is under way, or how it ended.
  package enum Stage: Sendable {
    case sending
    case done
    case failed
  }

  /// Hears of the copies that the runs of the current task make.
  package static let observer = TaskLocal<(@Sendable (CopyProgress) -> Void)?>(wrappedValue: nil)

  package var stage: Stage
  package var version: String
  /// Those that have asked for the files; never empty.
  package var hosts: [String]
  /// The bytes of all these hosts together.
  package var sentBytes: Int
  package var totalBytes: Int
  package var elapsed: Duration
}
