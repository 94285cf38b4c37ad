import Glibc
import Store

/// An exclusive lock on a file, which ends with this object or its process.
package final class FileLock: Sendable {
  private let descriptor: Int32

  private init(descriptor: Int32) {
    self.descriptor = descriptor
  }

  /// Nil if another holder has it.
  package static func acquire(_ path: String) throws -> FileLock? {
    let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
    guard file >= 0 else { throw StoreError.system(action: "open", path: path, code: errno) }
    if flock(file, LOCK_EX | LOCK_NB) == 0 { return FileLock(descriptor: file) }
    let code = errno
    close(file)
    if code == EWOULDBLOCK { return nil }
    throw StoreError.system(action: "lock", path: path, code: code)
  }

  deinit {
    // Closing alone would leave the lock with a child that has not reached its exec.
    _ = flock(descriptor, LOCK_UN)
    close(descriptor)
  }
}
