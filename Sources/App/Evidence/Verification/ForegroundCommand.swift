import Environment
import Glibc
import Hosts

/// A program that may talk to the user, for example to ask for a passphrase. Unlike a `Command` it
/// stays in this process group, so it can read the terminal, and it writes to standard error.
struct ForegroundCommand: Sendable {
  var executable: String
  var arguments: [String]
  /// The environment variables that it inherits.
  var variables: [String]

  /// Blocks until the program ends, or terminates it after `timeout`.
  func run(timeout: Duration) throws -> CommandResult.Ending {
    let pid = try spawn()
    let deadline = ContinuousClock.now + timeout
    var status: Int32 = 0
    while true {
      let ended = waitpid(pid, &status, WNOHANG)
      if ended == pid { break }
      guard ended == 0 else {
        throw SystemFailure(.failed, "cannot wait for \(executable): \(systemMessage())")
      }
      guard ContinuousClock.now < deadline else {
        // SIGTERM lets it turn the terminal's echo on again.
        kill(pid, SIGTERM)
        usleep(200_000)
        kill(pid, SIGKILL)
        waitpid(pid, &status, 0)
        return .timedOut
      }
      usleep(5_000)
    }
    let signal = status & 0x7F
    return signal == 0 ? .exited(status >> 8 & 0xFF) : .signalled(signal)
  }

  private func spawn() throws -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    // Without a terminal it must not wait for an answer from a pipe.
    if isatty(0) != 1 { posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0) }
    posix_spawn_file_actions_adddup2(&actions, 2, 1)

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    sigemptyset(&none)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))

    let settings = variables.compactMap { name -> String? in
      getenv(name).map { "\(name)=\(String(cString: $0))" }
    }
    let argv: [UnsafeMutablePointer<CChar>?] = ([executable] + arguments).map { strdup($0) }
    let envp: [UnsafeMutablePointer<CChar>?] = settings.map { strdup($0) }
    defer { for pointer in argv + envp { free(pointer) } }
    var pid: Int32 = 0
    let status = posix_spawn(&pid, executable, &actions, &attributes, argv + [nil], envp + [nil])
    guard status == 0 else {
      throw SystemFailure(.unavailable, "cannot start \(executable): \(systemMessage(status))")
    }
    return pid
  }
}
