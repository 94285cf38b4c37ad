import Environment
import Harness
import Operations

/// Decides when a publisher resends the messages of its backlog.
///
/// After a failure it sends one message per `probeInterval`. Every confirm then allows two more at
/// once, so the backlog clears quickly when the broker accepts messages and only then. The
/// publisher starts no new message while there is a backlog, which bounds the backlog by
/// `Interpreter.maximumOutstanding`.
struct Resender: Sendable {
  static let probeInterval = Duration.milliseconds(100)

  private var backlog = ResendBacklog()
  /// The body size of each original that is not yet confirmed.
  private var sizes: [MessageID: Int] = [:]
  /// How many resends may go without waiting for the next probe.
  private var credit = 0
  private var nextProbe = Instant.zero

  /// The publisher's next step; nil if there is no backlog, so that its generator decides.
  mutating func step(at now: Instant) -> Step? {
    guard let original = backlog.next, let bytes = sizes[original] else {
      credit = 0
      return nil
    }
    guard credit > 0 || now >= nextProbe else { return .wait(until: nextProbe) }
    credit = max(0, credit - 1)
    nextProbe = now + Self.probeInterval
    return .invoke(.publish(bytes: bytes))
  }

  mutating func begin(_ operation: OperationID, publishing message: MessageID, bytes: Int) {
    if backlog.begin(operation, publishing: message) == nil { sizes[message] = bytes }
  }

  mutating func end(_ operation: OperationID, isConfirmed: Bool, at now: Instant) {
    let hadBacklog = backlog.next != nil
    guard let original = backlog.end(operation, isConfirmed: isConfirmed) else { return }
    if isConfirmed {
      sizes[original] = nil
      credit += 2
    } else {
      credit = 0
      if !hadBacklog { nextProbe = now + Self.probeInterval }
    }
  }
}
