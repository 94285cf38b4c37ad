import Environment
import Glibc
import Hosts
import Locks
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Logging in", .needs(.processes))
struct LoginTests {
  private let server: SSHServer
  private var options: SSHOptions

  init() async throws {
    server = try await SSHServer()
    options = server.options
  }

  /// Makes a key, and has the server let it in.
  private func allow(_ name: String, type: String = "ed25519", passphrase: String = "") async throws
    -> String
  {
    let key = server.scratch.file(name)
    try await SSHServer.makeKey(at: key, type: type, passphrase: passphrase)
    try server.scratch.write("authorized_keys", try #require(LocalHost().readText(key + ".pub")))
    return key
  }

  @Test("Keys of all kinds", arguments: ["ed25519", "ecdsa", "rsa"])
  func kinds(type: String) async throws {
    var options = options
    options.identityFiles = [try await allow("other", type: type)]
    #expect(await server.refusal(options) == nil)
  }

  @Test("The usual keys are found, after those that are named")
  func usualKeys() async throws {
    try LocalHost().makeDirectory(server.home + "/.ssh")
    let key = try await allow("other")
    #expect(rename(key, server.home + "/.ssh/id_ecdsa") == 0)
    #expect(await server.refusal(options) == nil)
  }

  @Test("A key that is not let in: the error says who, what was tried and what would do")
  func wrongKey() async throws {
    _ = try await allow("other")
    var options = options
    options.identityFiles.append(server.scratch.file("absent"))
    let failure = try #require(await server.refusal(options))
    #expect(failure.kind == .unavailable)
    for part in [
      "@127.0.0.1:\(server.port)", "\(server.key) (refused)", "absent (missing", "publickey",
    ] {
      #expect(failure.description.contains(part), "\(failure)")
    }
    options.identityFiles = []
    let nothing = await server.refusal(options)
    #expect(
      nothing?.description.contains("Tried: nothing") == true, "\(String(describing: nothing))")
  }

  @Test("An encrypted key needs its passphrase, which appears nowhere")
  func encrypted() async throws {
    let key = try await allow("other", passphrase: "open sesame")
    var options = options
    options.identityFiles = [key]
    let silent = try #require(await server.refusal(options))
    #expect(silent.description.contains("encrypted"))
    #expect(silent.description.contains("ssh-add \(key)"))

    let answers = Lock(["sesame close", "open sesame"])
    options.passphrase = { prompt in
      #expect(prompt.contains(key))
      return answers.withLock { $0.isEmpty ? nil : $0.removeFirst() }
    }
    #expect(await server.refusal(options) == nil)
    options.passphrase = { _ in "sesame close" }
    let wrong = try #require(await server.refusal(options))
    #expect(wrong.description.contains("no correct passphrase"))
    #expect(!wrong.description.contains("sesame"))

    // Nobody is asked for the passphrase of a key that would not help.
    _ = try await allow("third")
    options.passphrase = { _ in
      Issue.record("asked")
      return nil
    }
    #expect(await server.refusal(options)?.description.contains("\(key) (refused)") == true)
  }

  @Test("Keys of ssh-agent, unless only those of the configuration are wanted")
  func agent() async throws {
    let key = try await allow("other", passphrase: "")
    let host = LocalHost()
    let agent = try await KeyAgent(holding: [key])
    var options = options
    options.agentSocket = agent.socket
    #expect(await server.refusal(options) == nil)

    // One that does not answer does not hold up the login for ever.
    host.signal(agent.process, SIGSTOP)
    let stuck = await server.refusal(options, timeout: .seconds(3))
    #expect(stuck?.kind == .timedOut, "\(String(describing: stuck))")
    host.signal(agent.process, SIGCONT)

    let config = try server.scratch.write("config", "IdentitiesOnly yes")
    options.config = ConfigReader.builtIn.config(config, home: server.home)
    #expect(await server.refusal(options) != nil)
    withExtendedLifetime(agent) {}
  }
}
