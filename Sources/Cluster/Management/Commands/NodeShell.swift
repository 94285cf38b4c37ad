import Environment
import Glibc
import Hosts
import Locks
import SSH

/// Runs the commands of one node, here or over SSH. It installs nothing on the host, and commands
/// inherit the user's environment.
final class NodeShell: CommandHost {
  let name: String
  private let destination: SSHDestination?
  private let options: SSHOptions
  private let session = Lock<SSHSession?>(nil)

  init(of node: FaultsFile.Node, options: SSHOptions) {
    name = node.name
    destination = node.ssh.flatMap { SSHDestination($0) }
    self.options = options
  }

  func run(_ command: Command, timeout: Duration) async throws(SystemFailure) -> CommandResult {
    // The limit holds even if the controller dies, and sshd would not kill a command of root.
    let words =
      ["timeout", "-s", "KILL", "\(timeout / .seconds(1))", "env"]
      + command.environment.map { "\($0)=\($1)" } + [command.executable] + command.arguments
    // The user's login shell may quote differently, so it sees none of this.
    let script =
      "printf %s \(Self.quoted(String(decoding: command.input, as: UTF8.self))) | "
      + words.map(Self.quoted).joined(separator: " ") + "\n"
    let start = ContinuousClock.now
    var result = try await run(script: script, timeout: timeout + .seconds(5))
    if !result.succeeded, .now - start >= timeout { result.ending = .timedOut }
    return result
  }

  func close() async { await session.withLock { $0.take() }?.close() }

  static func quoted(_ word: String) -> String {
    "'" + word.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
  }

  private func run(script: String, timeout: Duration) async throws(SystemFailure) -> CommandResult {
    guard let destination else {
      return try await LocalHost().run(
        Command("/bin/sh", ["-s"], environment: LocalHost.environment, input: script),
        timeout: timeout)
    }
    let result = try await connection(to: destination).run(
      "exec /bin/sh -s", input: Array(script.utf8), timeout: timeout)
    guard case .exited(let status) = result.ending else {
      throw SystemFailure(.failed, "a command on \(destination) ended with \(result.ending)")
    }
    return CommandResult(
      ending: .exited(status), output: String(decoding: result.output, as: UTF8.self),
      errors: String(decoding: result.errors, as: UTF8.self))
  }

  private func connection(to destination: SSHDestination) async throws(SystemFailure) -> SSHSession
  {
    if let open = session.withLock({ $0 }), !open.isOver { return open }
    let opened = try await SSHSession.open(to: destination, options, timeout: .seconds(30))
    session.withLock { $0 = opened }
    return opened
  }
}
