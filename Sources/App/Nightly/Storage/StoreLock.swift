import Program
import Glibc
import Locks

/// The exclusive right to write to a store. It ends with `release`, this object or the process.
package final class StoreLock: Sendable {
  /// The exit code for a store that is in use (`EX_TEMPFAIL`).
  package static let inUse: Int32 = 75

  private let held: Lock<FileLock?>

  init(directory: String) throws {
    let path = Self.path(in: directory)
    var lock = try FileLock.acquire(path)
    // `isHeld` takes the lock for an instant, which must not turn a night away.
    for _ in 1..<20 where lock == nil {
      usleep(10_000)
      lock = try FileLock.acquire(path)
    }
    guard let lock else {
      throw CommandFailure(
        Self.inUse,
        "an earlier nightly run is still active in \(directory); wait for it to end, or use "
          + "another store")
    }
    held = Lock(lock)
  }

  package func release() { held.withLock { $0 = nil } }

  static func isHeld(directory: String) -> Bool {
    let file = open(path(in: directory), O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else { return false }
    defer { close(file) }
    guard flock(file, LOCK_SH | LOCK_NB) == 0 else { return errno == EWOULDBLOCK }
    _ = flock(file, LOCK_UN)
    return false
  }

  private static func path(in directory: String) -> String { directory + "/nightly.lock" }
}
