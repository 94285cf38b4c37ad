import Hosts
import TestNeeds
import TestSupport
import Testing

/// The exit codes of SSH logins that fail.
@Suite(.needs(.processes)) struct LoginExitCodeTests {
  private func heal(_ server: SSHServer, config: String) async throws -> CommandResult {
    try await StoatProgram.run(
      ["heal", "--host", "\(server.address):\(server.port)", "--ssh-config", config],
      in: server.scratch.path)
  }

  @Test func aFailedLoginIsUnavailable() async throws {
    let server = try await SSHServer()
    let known = try #require(LocalHost().readText(server.knownHosts))
    let revoked = try server.scratch.write("revoked", "@revoked \(known)")
    try server.writeKnownHosts(key: server.key)
    let cases = [
      ("ProxyCommand true", "ProxyCommand"), ("Port x", "line 1"),
      ("UserKnownHostsFile \(revoked)", "is revoked"),
      ("RevokedHostKeys \(server.scratch.file("host.pub"))", "is revoked"), ("", "CHANGED"),
    ]
    let rest = "\nUserKnownHostsFile \(server.knownHosts)\nGlobalKnownHostsFile none\n"
    for (line, word) in cases {
      let result = try await heal(server, config: server.scratch.write("config", line + rest))
      #expect(result.ending == .exited(69) && result.errors.contains(word), "\(result.errors)")
    }
  }

  @Test func anUnreadableConfigurationIsBadUsage() async throws {
    let server = try await SSHServer()
    for path in [server.scratch.file("absent"), server.home] {
      let result = try await heal(server, config: path)
      #expect(result.ending == .exited(64) && result.errors.contains(path), "\(result.errors)")
    }
  }
}
