import Glibc
import Locks

/// Counts the daemons of this process that someone else ended, such as the OOM killer.
enum ForeignKills {
  private static let state = Lock((own: Set<Int32>(), count: 0))

  /// This process is about to end the child.
  static func exempt(_ child: Int32) { state.withLock { _ = $0.own.insert(child) } }

  /// False if the child has not ended yet.
  static func reap(_ child: Int32) -> Bool {
    var status: Int32 = 0
    let result = waitpid(child, &status, WNOHANG)
    guard result == child else { return result != 0 }
    // A node that handles SIGTERM exits with 0; one that crashes does not.
    let wasKilled = [0, SIGTERM, SIGKILL].contains(status)
    state.withLock { if $0.own.remove(child) == nil, wasKilled { $0.count += 1 } }
    return true
  }

  static var count: Int { state.withLock { $0.count } }
}
