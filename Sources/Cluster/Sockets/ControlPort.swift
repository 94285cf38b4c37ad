import CLinux
package import Environment
import Glibc
import Hosts

/// The unix socket on which a program takes commands: mode 0600, one program a path, gone at the
/// end.
package final class ControlPort {
  /// Where it is.
  package let path: String
  /// What listens there.
  package let descriptor: Int32
  private let identity: (device: dev_t, inode: ino_t)

  /// Listens at `path`; throws `addressInUse` if somebody answers there. A socket file that nobody
  /// listens to is replaced. `owner` says for people who it is, e.g. "a relay".
  package init(at path: String, owner: String) throws(SystemFailure) {
    let lock = try Self.lockFolder(of: path)
    defer { close(lock) }
    try Self.clear(path, for: owner)
    let descriptor = UnixSocket.make(nonBlocking: true)
    guard descriptor >= 0, UnixSocket.withAddress(of: path, { bind(descriptor, $0, $1) }) == 0
    else { throw Self.failure(path, closing: descriptor) }
    var status = stat()
    guard chmod(path, 0o600) == 0, lstat(path, &status) == 0, listen(descriptor, 16) == 0 else {
      throw Self.failure(path, closing: descriptor)
    }
    self.path = path
    self.descriptor = descriptor
    identity = (status.st_dev, status.st_ino)
  }

  deinit {
    remove()
    close(descriptor)
  }

  /// The next controller's connection, which does not block; below zero if there is none, with
  /// `errno`.
  package func accept() -> Int32 {
    let flags = Int32(SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    while true {
      let accepted = stoat_accept(descriptor, nil, nil, flags)
      if accepted >= 0 || errno != EINTR && errno != ECONNABORTED { return accepted }
    }
  }

  /// Removes the socket file, unless something else is there by now.
  package func remove() {
    var status = stat()
    guard lstat(path, &status) == 0 else { return }
    if status.st_dev == identity.device && status.st_ino == identity.inode { unlink(path) }
  }

  private static func failure(_ path: String, closing descriptor: Int32) -> SystemFailure {
    let code = errno
    if descriptor >= 0 { close(descriptor) }
    return SystemFailure(.failed, "cannot listen at \(path): \(systemMessage(code))")
  }

  /// Keeps two programs from replacing each other's socket at the same moment.
  private static func lockFolder(of path: String) throws(SystemFailure) -> Int32 {
    let folder = UnixSocket.split(path).folder
    let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else {
      throw SystemFailure(.failed, "cannot open the directory of \(path): \(systemMessage())")
    }
    for _ in 0..<200 {
      if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
      usleep(10_000)
    }
    close(descriptor)
    throw SystemFailure(.failed, "\(folder) is still locked by another starting process")
  }

  private static func clear(_ path: String, for owner: String) throws(SystemFailure) {
    var status = stat()
    guard lstat(path, &status) == 0 else { return }
    guard status.st_mode & S_IFMT == S_IFSOCK else {
      throw SystemFailure(.failed, "\(path) exists and is not a socket: choose another path")
    }
    let probe = UnixSocket.make(nonBlocking: true)
    guard probe >= 0 else {
      throw SystemFailure(.failed, "cannot create a socket: \(systemMessage())")
    }
    defer { close(probe) }
    let result = UnixSocket.withAddress(of: path) { connect(probe, $0, $1) }
    guard result != 0 && errno == ECONNREFUSED else {
      throw SystemFailure(
        .addressInUse, "\(owner) is already running at \(path): shut it down or use another path")
    }
    unlink(path)
  }
}
