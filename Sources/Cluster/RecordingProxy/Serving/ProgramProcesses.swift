import Environment
import Glibc
import Hosts
import Locks

/// The process groups of an application's commands. They carry the run's mark, so that the end of
/// the cluster and `stoat heal` also end any process that has left its group.
final class ProgramProcesses: Sendable {
  typealias Group = Int32

  static let grace = Duration.seconds(10)
  private static let stdbuf = "/usr/bin/stdbuf"

  private let host = LocalHost()
  private let token: String
  /// A leader is not reaped before its group is killed, so that its ID cannot be reused.
  private let leaders = Lock<[Group]>([])

  init(token: String) { self.token = token }

  var all: [Group] { leaders.withLock { $0 } }

  /// Runs a shell command in the current directory, with Stoat's environment and `variables`.
  /// `isUnbuffered` reaches Python, and filters such as grep.
  func start(_ command: String, variables: [String: String], output: String, isUnbuffered: Bool)
    throws -> Group
  {
    var environment = variables.merging([RunMark.variable: token]) { own, _ in own }
    environment.merge(LocalHost.environment) { own, _ in own }
    var words = ["/bin/sh", "-c", command]
    if isUnbuffered {
      environment["PYTHONUNBUFFERED"] = "1"
      if access(Self.stdbuf, X_OK) == 0 { words = [Self.stdbuf, "-oL"] + words }
    }
    let process = try host.spawn(
      Daemon(
        words[0], Array(words.dropFirst()), environment: environment, workingDirectory: ".",
        output: output)
    )
    leaders.withLock { $0.append(process.pid) }
    return process.pid
  }

  /// The exit status of its leader, as a shell reports it; nil while that runs.
  func status(of group: Group) -> Int32? {
    var info = siginfo_t()
    guard waitid(P_PID, id_t(group), &info, WEXITED | WNOHANG | WNOWAIT) == 0, info.si_signo != 0
    else { return nil }
    return info._sifields._sigchld.si_status + (info.si_code == CLD_EXITED ? 0 : 128)
  }

  /// For each running process of the group, whether it is stopped.
  func states(of group: Group) -> [Bool] {
    host.processes(marked: token).filter { getpgid($0.pid) == group }.compactMap(host.isStopped)
  }

  func signal(_ group: Group, _ signal: Int32) {
    leaders.withLock { if $0.contains(group) { kill(-group, signal) } }
  }

  /// Sends SIGTERM to each group, and SIGKILL after `grace`; only SIGKILL if that is zero. Returns
  /// the groups that needed it.
  @discardableResult
  func stop(_ groups: [Group], grace: Duration) async -> [Group] {
    for group in groups where grace > .zero {
      signal(group, SIGTERM)
      signal(group, SIGCONT)
    }
    let deadline = ContinuousClock.now + grace
    var running = groups
    while !running.isEmpty, ContinuousClock.now < deadline {
      await host.pause(.milliseconds(100))
      let alive = host.processes(marked: token).map { getpgid($0.pid) }
      running = running.filter { all.contains($0) && (status(of: $0) == nil || alive.contains($0)) }
    }
    let ended = leaders.withLock { leaders in
      defer { leaders.removeAll(where: groups.contains) }
      return leaders.filter(groups.contains)
    }
    for group in ended { kill(-group, SIGKILL) }
    _ = await host.awaitExit(of: ended.compactMap(host.identity), timeout: Self.grace)
    return running
  }
}
