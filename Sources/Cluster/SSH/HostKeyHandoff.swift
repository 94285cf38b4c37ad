import CLibSSH
import Environment
import Glibc

/// Passes the host key from the session's thread to the task that checks it, which may have to run
/// a program, and passes the result back.
final class HostKeyHandoff: Sendable {
  /// Nil if the session ended before the host showed a key.
  let shown = Once<PublicKey?>()
  private let verdict = Once<Result<Void, SystemFailure>>()
  private let pair: SocketPair

  /// Nil if the process has no descriptors left; `errno` says why.
  init?() {
    guard let pair = SocketPair() else { return nil }
    self.pair = pair
  }

  deinit {
    close(pair.near)
    close(pair.far)
  }

  /// Blocks until `decide` is called, and throws its refusal. The check has the login's deadline.
  func submit(_ key: PublicKey) throws(SystemFailure) {
    shown.set(key)
    var entry = pollfd(fd: pair.far, events: Int16(POLLIN), revents: 0)
    while true {
      if let result = verdict.value { return try result.get() }
      poll(&entry, 1, -1)
    }
  }

  func decide(_ result: Result<Void, SystemFailure>) {
    verdict.set(result)
    shutdown(pair.near, Int32(SHUT_WR))
  }
}
