import Locks

/// Lets one RabbitMQ cluster of this machine boot at a time. A boot takes all processors, so
/// simultaneous ones miss their deadlines and disturb running tests.
final class BootGate: Sendable {
  private let isTaken = Lock(false)

  /// Waits for the boots of others, each of which has a deadline.
  func enter() async throws {
    while !take() { try await Task.sleep(for: .milliseconds(100)) }
  }

  /// False if another boot has the gate.
  private func take() -> Bool { !isTaken.withLock { exchange(&$0, with: true) } }

  func leave() { isTaken.withLock { $0 = false } }
}
