import Environment
import Harness
import Locks
import Operations

/// The first setting that a node rejected during a fault, such as an upgrade.
final class FirstRejection: Sendable {
  private let failure = Lock<SystemFailure?>(nil)

  func record(_ found: SystemFailure) { failure.withLock { $0 = $0 ?? found } }

  /// Swift 6.3.1 crashes when it inlines this into an async loop.
  @inline(never)
  func check() throws {
    if let found = failure.withLock({ $0 }) { throw found }
  }
}
