import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Agent identities and user certificates", .needs(.processes))
struct IdentityTests {
  private let server: SSHServer

  init() async throws { server = try await SSHServer(settings: ["MaxAuthTries 4"]) }

  private func makeKey(_ name: String, type: String = "ed25519") async throws -> String {
    let key = server.scratch.file(name)
    try await keygen("-t", type, "-b", type == "rsa" ? "2048" : "256", "-N", "", "-f", key)
    return key
  }

  private func encrypt(_ key: String) async throws {
    try await keygen("-p", "-a", "1", "-P", "", "-N", "open sesame", "-f", key)
  }

  /// Makes a key that the server accepts only with the certificate beside it.
  private func certifiedKey(type: String = "ed25519") async throws -> String {
    let authority = try await makeKey("authority")
    let key = try await makeKey("user", type: type)
    try await keygen("-s", authority, "-I", "test", "-n", "tester", key + ".pub")
    let line = try server.publicKey("authority")
    try server.scratch.write("authorized_keys", "cert-authority,principals=\"tester\" \(line)")
    return key
  }

  @Test("IdentitiesOnly uses the agent for the named key only", arguments: ConfigReader.allCases)
  func identitiesOnly(reader: ConfigReader) async throws {
    var others: [String] = []
    for number in 1...4 { others.append(try await makeKey("other\(number)")) }
    let agent = try await KeyAgent(holding: others + [server.key])
    try await encrypt(server.key)
    let stranger = try await makeKey("stranger")
    // The agent's other keys would exceed MaxAuthTries.
    for file in [server.key, server.key + ".pub", stranger] {
      let result = try await server.refusal(
        configured: ["IdentitiesOnly yes", "IdentityFile \(file)"], by: reader
      ) { $0.agentSocket = agent.socket }
      if file == stranger {
        expectRefusal(result, mentioning: "IdentitiesOnly")
      } else {
        #expect(result == nil, "\(file)")
      }
    }
    withExtendedLifetime(agent) {}
  }

  @Test("IdentityAgent", arguments: ConfigReader.allCases)
  func identityAgent(reader: ConfigReader) async throws {
    let agent = try await KeyAgent(holding: [server.key])
    let absent = server.scratch.file("absent")
    let cases: [(value: String, standard: String, succeeds: Bool)] = [
      (agent.socket, absent, true), ("$VAULT", absent, true), ("${VAULT}", absent, true),
      ("SSH_AUTH_SOCK", agent.socket, true), ("none", agent.socket, false),
      (absent, agent.socket, false),
    ]
    for row in cases {
      let result = try await server.refusal(
        configured: ["IdentityAgent \(row.value)"], by: reader, variables: ["VAULT": agent.socket]
      ) { $0.agentSocket = row.standard }
      let succeeded = result == nil
      #expect(succeeded == row.succeeds, "\(row.value): \(String(describing: result))")
    }
    withExtendedLifetime(agent) {}
  }

  @Test("A certificate beside its key", arguments: ["ed25519", "ecdsa", "rsa"])
  func adjacentCertificate(type: String) async throws {
    let key = try await certifiedKey(type: type)
    let lines = ["IdentityFile \(key)"]
    #expect(try await server.refusal(configured: lines) == nil)
    try await encrypt(key)
    let asked = try await server.refusal(configured: lines) {
      $0.passphrase = { _ in "open sesame" }
    }
    #expect(asked == nil)
    LocalHost().remove(key + "-cert.pub")
    expectRefusal(try await server.refusal(configured: lines), mentioning: "\(key) (refused)")
  }

  @Test("CertificateFile, with the key in a file or the agent", arguments: ConfigReader.allCases)
  func certificateFile(reader: ConfigReader) async throws {
    let key = try await certifiedKey()
    let file = server.scratch.file("issued for lab")
    #expect(rename(key + "-cert.pub", file) == 0)
    let line = "CertificateFile '\(server.scratch.path)/issued for %n'"
    #expect(try await server.refusal(configured: [line, "IdentityFile \(key)"], by: reader) == nil)
    let keyless = try await server.refusal(configured: [line], by: reader)
    expectRefusal(keyless, mentioning: "\(file) (its private key")
    let agent = try await KeyAgent(holding: [key])
    let lines = [line, "IdentityAgent \(agent.socket)"]
    #expect(try await server.refusal(configured: lines, by: reader) == nil)
    LocalHost().remove(file)
    let missing = try await server.refusal(configured: lines, by: reader)
    expectRefusal(missing, mentioning: "\(file) (missing")
    withExtendedLifetime(agent) {}
  }

  @Test("A certificate that only the agent holds")
  func agentCertificate() async throws {
    let key = try await certifiedKey()
    let agent = try await KeyAgent(holding: [key])
    for file in [key, key + "-cert.pub"] { LocalHost().remove(file) }
    let line = "IdentityAgent \(agent.socket)"
    #expect(try await server.refusal(configured: [line]) == nil)
    let restricted = [line, "IdentitiesOnly yes", "IdentityFile \(key)"]
    #expect(try await server.refusal(configured: restricted) == nil)
    withExtendedLifetime(agent) {}
  }

  @Test("A key of the hosts file may begin with a tilde")
  func tilde() async throws {
    #expect(rename(server.key, server.home + "/key") == 0)
    let result = try await server.refusal(configured: []) { $0.identityFiles = ["~/key"] }
    #expect(result == nil)
  }
}
