import Environment
import Glibc
import Hosts
import TestSupport
import Testing

/// An ssh-agent of one test. It ends when the fixture does.
final class KeyAgent: Sendable {
  let socket: String
  let process: ProcessIdentity
  private let scratch: ScratchDirectory

  /// Loads unencrypted keys, and with each the certificate beside it.
  init(holding keys: [String]) async throws {
    let directory = try ScratchDirectory()
    let path = directory.file("agent")
    let host = LocalHost()
    scratch = directory
    socket = path
    process = try host.spawn(
      Daemon(
        "/usr/bin/ssh-agent", ["-D", "-a", path], environment: [:], workingDirectory: "/",
        output: directory.file("log")))
    let command = Command("/usr/bin/ssh-add", keys, environment: ["SSH_AUTH_SOCK": path])
    let isLoaded = try await eventually {
      try await host.run(command, timeout: .seconds(60)).succeeded
    }
    try #require(isLoaded)
  }

  deinit {
    LocalHost().signal(process, SIGKILL)
    _ = LocalHost().isAlive(process)
  }
}

/// Runs ssh-keygen, which has to succeed.
func keygen(_ arguments: String...) async throws {
  let command = Command("/usr/bin/ssh-keygen", ["-q"] + arguments)
  let result = try await LocalHost().run(command, timeout: .seconds(60))
  try #require(result.succeeded, "\(result.errors)")
}
