package import Environment
import Glibc

/// How many files, sockets among them, this program may have open at a time.
package enum OpenFileLimit {
  /// Raises the limit to at least `count`, which is what `what` needs, as far as this user may; it
  /// is never lowered. Throws `unavailable` if that is not enough.
  package static func raise(to count: Int, for what: String) throws(SystemFailure) {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
    let wanted = rlim_t(count)
    if limit.rlim_cur >= wanted { return }
    var raised = limit
    raised.rlim_cur = min(wanted, limit.rlim_max)
    let isDone =
      setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &raised) == 0
      && raised.rlim_cur >= wanted
    guard isDone else {
      throw SystemFailure(
        .unavailable,
        "\(what) needs \(count) open files, but this user's limit is \(limit.rlim_max): raise the "
          + "limit (ulimit -Hn), or use fewer clients")
    }
  }
}
