import Campaign
import Glibc
import Locks
import Store

/// The exclusive right to write to a store. It ends with `release`, this object or the process.
package final class StoreLock: Sendable {
  /// The exit code for a store that is in use (`EX_TEMPFAIL`).
  package static let inUse: Int32 = 75

  private let descriptor: Lock<Int32?>

  init(directory: String) throws {
    let path = Self.path(in: directory)
    let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
    guard file >= 0 else { throw StoreError.system(action: "open", path: path, code: errno) }
    // `isHeld` takes the lock for an instant, which must not turn a night away.
    var attempts = 0
    while flock(file, LOCK_EX | LOCK_NB) != 0 {
      let code = errno
      attempts += 1
      if code == EWOULDBLOCK, attempts < 20 {
        usleep(10_000)
        continue
      }
      close(file)
      guard code == EWOULDBLOCK else {
        throw StoreError.system(action: "lock", path: path, code: code)
      }
      throw CommandFailure(
        Self.inUse,
        "an earlier nightly run is still active in \(directory); wait for it to end, or use "
          + "another store")
    }
    descriptor = Lock<Int32?>(file)
  }

  deinit {
    release()
  }

  package func release() {
    guard let file = descriptor.withLock({ $0.take() }) else { return }
    // Closing alone would leave the lock with a child that has not reached its exec.
    _ = flock(file, LOCK_UN)
    close(file)
  }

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
