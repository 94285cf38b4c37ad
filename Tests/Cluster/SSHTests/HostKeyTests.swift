import Environment
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Keys of hosts", .needs(.processes))
struct HostKeyTests {
  private let server: SSHServer
  private var options: SSHOptions

  init() async throws {
    server = try await SSHServer()
    options = server.options
  }

  /// The SHA-256 of a public key as ssh-keygen shows it.
  private func fingerprint(of key: String) async throws -> String {
    let result = try await LocalHost().run(
      Command("/usr/bin/ssh-keygen", ["-lf", key + ".pub"]), timeout: .seconds(60))
    let word = result.output.split(separator: " ").first { $0.hasPrefix("SHA256:") }
    return String(try #require(word))
  }

  @Test("An unknown key is shown and refused, and written down if that is wanted")
  func unknown() async throws {
    var options = options
    let file = server.scratch.file("new/known")
    options.knownHostsFiles = [file]
    let failure = try #require(await server.refusal(options))
    #expect(failure.kind == .unavailable)
    #expect(failure.description.contains(try await fingerprint(of: server.scratch.file("host"))))
    #expect(failure.description.contains("--accept-new-host-keys"))
    #expect(LocalHost().readText(file) == nil)

    options.acceptNewHostKeys = true
    #expect(await server.refusal(options) == nil)
    let known = try #require(LocalHost().readText(file))
    #expect(known.hasPrefix("[127.0.0.1]:\(server.port) ssh-ed25519 "))
    options.acceptNewHostKeys = false
    #expect(await server.refusal(options) == nil)
    #expect(LocalHost().readText(file) == known)
  }

  @Test("A changed key is never accepted", arguments: ["ed25519", "ecdsa"])
  func changed(type: String) async throws {
    let old = server.scratch.file("old")
    try await SSHServer.makeKey(at: old, type: type)
    try server.writeKnownHosts(key: old)
    var options = options
    options.acceptNewHostKeys = true
    let failure = try #require(await server.refusal(options))
    #expect(failure.kind == .unavailable)
    for part in [
      "CHANGED", try await fingerprint(of: old),
      try await fingerprint(of: server.scratch.file("host")), "\(server.knownHosts):1",
      "ssh-keygen -R '[127.0.0.1]:\(server.port)'",
    ] {
      #expect(failure.description.contains(part), "\(failure)")
    }
  }

  @Test("Hashed names are found, in any file and line; revoked keys are refused")
  func hashed() async throws {
    let hashed = try await LocalHost().run(
      Command("/usr/bin/ssh-keygen", ["-H", "-f", server.knownHosts]), timeout: .seconds(60))
    #expect(hashed.succeeded)
    let line = try #require(LocalHost().readText(server.knownHosts))
    #expect(line.hasPrefix("|1|"))
    let other = try server.scratch.write("others", "# comment\n\nother ssh-ed25519 AAAA\n\(line)")
    var options = options
    options.knownHostsFiles = [server.scratch.file("absent"), other]
    #expect(await server.refusal(options) == nil)
    try server.scratch.write("others", "@revoked \(line)")
    #expect(await server.refusal(options)?.description.contains("revoked") == true)
  }

  @Test("A host that has several keys is asked for the one that is known")
  func severalKeys() async throws {
    let scratch = try ScratchDirectory()
    try await SSHServer.makeKey(at: scratch.file("rsa"), type: "rsa")
    let server = try await SSHServer(settings: ["HostKey \(scratch.file("rsa"))"])
    try server.writeKnownHosts(key: scratch.file("rsa"))
    #expect(await server.refusal(server.options) == nil)
  }
}
