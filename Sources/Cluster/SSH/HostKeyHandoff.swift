import CLibSSH
import Environment
import Hosts

/// Passes the host key from the session's thread to the task that checks it, which may have to run
/// a program, and passes the result back.
final class HostKeyHandoff: Sendable {
  /// Nil if the session ended before the host showed a key.
  let shown = Once<PublicKey?>()
  private let verdict = Once<Result<Void, SystemFailure>>()
  private let pipe: WakePipe

  /// Nil if the process has no descriptors left; `errno` says why.
  init?() {
    guard let pipe = WakePipe() else { return nil }
    self.pipe = pipe
  }

  /// Blocks until `decide` is called, and throws its refusal. The check has the login's deadline.
  func submit(_ key: PublicKey) throws(SystemFailure) {
    shown.set(key)
    while true {
      if let result = verdict.value { return try result.get() }
      pipe.wait(milliseconds: -1)
    }
  }

  func decide(_ result: Result<Void, SystemFailure>) {
    verdict.set(result)
    pipe.wake()
  }
}
