import Environment
import Glibc
import Hosts
import Locks

/// The process groups of the programs. They carry the run's mark, so that the end of the cluster
/// and `stoat heal` also end any process that has left its group.
final class ProgramProcesses: Sendable {
  static let grace = Duration.seconds(10)

  private let host = LocalHost()
  private let token: String
  /// A leader is not reaped before its group is killed, so that its ID cannot be reused.
  private let leaders = Lock<[Int32]>([])

  init(token: String) { self.token = token }

  /// Runs a shell command in the current directory, with Stoat's environment and `variables`.
  func start(_ command: String, variables: [String: String], output: String) throws {
    var environment = variables.merging([RunMark.variable: token]) { own, _ in own }
    environment.merge(LocalHost.environment) { own, _ in own }
    let process = try host.spawn(
      Daemon(
        "/bin/sh", ["-c", command], environment: environment, workingDirectory: ".", output: output)
    )
    leaders.withLock { $0.append(process.pid) }
  }

  /// For each program its exit status as a shell reports it; nil while it runs.
  var statuses: [Int32?] {
    leaders.withLock { $0 }.map { pid in
      var info = siginfo_t()
      guard waitid(P_PID, id_t(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0, info.si_signo != 0
      else { return nil }
      return info._sifields._sigchld.si_status + (info.si_code == CLD_EXITED ? 0 : 128)
    }
  }

  /// Sends SIGTERM to each group, and SIGKILL after `grace`. Returns the programs that needed it.
  func stop(grace: Duration) async -> [Int] {
    let groups = leaders.withLock { $0 }
    for group in groups { kill(-group, SIGTERM) }
    let deadline = ContinuousClock.now + grace
    var running = Array(groups.indices)
    while !running.isEmpty, ContinuousClock.now < deadline {
      await host.pause(.milliseconds(100))
      let (alive, statuses) = (host.processes(marked: token).map { getpgid($0.pid) }, statuses)
      running = zip(groups.indices, statuses).filter { $1 == nil || alive.contains(groups[$0]) }
        .map(\.0)
    }
    for group in leaders.withLock({ exchange(&$0, with: []) }) {
      kill(-group, SIGKILL)
      if let leader = host.identity(of: group) {
        _ = await host.awaitExit(of: [leader], timeout: Self.grace)
      }
    }
    return running
  }
}
