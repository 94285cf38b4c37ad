import Environment
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Configured trust in host keys", .needs(.processes))
struct HostTrustTests {
  private let server: SSHServer
  private let hostKey: String

  init() async throws {
    let server = try await SSHServer()
    self.server = server
    hostKey = try server.publicKey("host")
  }

  private func refusal(
    _ lines: String..., by reader: ConfigReader = .openSSH, acceptsNew: Bool = false
  ) async throws -> SystemFailure? {
    try await server.refusal(configured: lines + ["IdentityFile \(server.key)"], by: reader) {
      $0.acceptNewHostKeys = acceptsNew
    }
  }

  @Test("RevokedHostKeys as a list of keys", arguments: ConfigReader.allCases)
  func revokedList(reader: ConfigReader) async throws {
    let file = server.scratch.file("revoked keys")
    let line = "RevokedHostKeys \"\(file)\""
    expectRefusal(try await refusal(line, by: reader), mentioning: file, "missing")
    let other = try server.publicKey("id")
    try server.scratch.write("revoked keys", "# old keys\r\n\r\n" + other)
    #expect(try await refusal(line, by: reader) == nil)
    try server.scratch.write("revoked keys", other + hostKey)
    expectRefusal(try await refusal(line, by: reader), mentioning: file, "is revoked")
    try server.scratch.write("known_hosts", "")
    expectRefusal(try await refusal(line, by: reader, acceptsNew: true), mentioning: "is revoked")
    #expect(LocalHost().readText(server.knownHosts) == "")
    try server.scratch.write("revoked keys", other + "damaged line\n")
    expectRefusal(try await refusal(line, by: reader), mentioning: file, "line 2")
  }

  @Test("RevokedHostKeys as a KRL")
  func revocationList() async throws {
    let file = server.scratch.file("krl")
    let line = "RevokedHostKeys \(file)"
    try await keygen("-k", "-f", file, server.key + ".pub")
    #expect(try await refusal(line) == nil)
    expectRefusal(try await refusal(line, by: .builtIn), mentioning: file, "ssh-keygen")
    try await keygen("-k", "-u", "-f", file, server.scratch.file("host.pub"))
    expectRefusal(try await refusal(line), mentioning: file, "is revoked")
    try server.scratch.write("krl", "SSHKRL\n\0truncated")
    expectRefusal(try await refusal(line), mentioning: file, "cannot check")
  }

  @Test("HostKeyAlias replaces name and port", arguments: ConfigReader.allCases)
  func alias(reader: ConfigReader) async throws {
    let line = "HostKeyAlias Rack7"
    expectRefusal(try await refusal(line, by: reader), mentioning: "not known", "rack7")
    #expect(try await refusal(line, by: reader, acceptsNew: true) == nil)
    #expect(LocalHost().readText(server.knownHosts)?.contains("\nrack7 ssh-ed25519 ") == true)
    #expect(try await refusal(line, by: reader) == nil)
  }

  @Test("GlobalKnownHostsFile is read and never written", arguments: ConfigReader.allCases)
  func global(reader: ConfigReader) async throws {
    let file = try server.scratch.write("site hosts", "[127.0.0.1]:\(server.port) \(hostKey)")
    let global = "GlobalKnownHostsFile \(server.scratch.file("absent")) '\(file)'"
    #expect(try await refusal(global, "UserKnownHostsFile none", by: reader) == nil)
    try server.scratch.write("site hosts", "")
    let accepted = try await refusal(
      global, "UserKnownHostsFile none", by: reader, acceptsNew: true)
    #expect(accepted == nil)
    #expect(LocalHost().readText(file) == "")
  }

  @Test("Patterns and markers in known_hosts")
  func patterns() async throws {
    let (own, other) = ("[127.0.0.1]:\(server.port)", try server.publicKey("id"))
    let cases: [(text: String, refusal: String?)] = [
      ("127.0.0.1 \(hostKey)", nil),
      ("a,[127.0.0.?]:*\t\(hostKey)", nil),
      ("127.0.0.1 \(other)", "not known"),
      ("*,!\(own),!127.0.0.1 \(hostKey)", "not known"),
      ("127.0.0.1 \(hostKey)\(own) \(other)", "CHANGED"),
      ("\(own) \(hostKey)@revoked * \(hostKey)", "known_hosts:2"),
      ("@cert-authority * \(other)\(own) \(hostKey)", nil),
      ("@cert-authority * \(hostKey)", "@cert-authority at \(server.knownHosts):1"),
    ]
    for (text, expected) in cases {
      try server.scratch.write("known_hosts", text)
      let result = try await refusal(by: .builtIn)
      if let expected {
        expectRefusal(result, mentioning: expected)
      } else {
        #expect(result == nil, "\(text)")
      }
    }
  }

  @Test("Unsupported settings are named if their stage fails", arguments: ConfigReader.allCases)
  func unsupported(reader: ConfigReader) async throws {
    let lines = [
      "KnownHostsCommand /bin/true", "PKCS11Provider /absent.so", "GSSAPIAuthentication yes",
    ]
    let keyless = try await server.refusal(configured: lines, by: reader)
    expectRefusal(keyless, mentioning: "PKCS11Provider /absent.so")
    #expect(keyless?.description.contains("KnownHostsCommand") == false)
    #expect(keyless?.description.contains("GSSAPIAuthentication") == false)
    #expect(try await refusal(lines[0], lines[1], by: reader) == nil)
    try server.scratch.write("known_hosts", "")
    let unknown = try await refusal(lines[0], lines[1], by: reader)
    expectRefusal(unknown, mentioning: "KnownHostsCommand /bin/true")
  }

  @Test("A keyword that ssh does not know is named only if the login fails")
  func unknownKeyword() async throws {
    #expect(try await refusal("UseKeychain yes") == nil)
    let misspelled = try await server.refusal(configured: ["IdentityFil \(server.key)"])
    expectRefusal(misspelled, mentioning: "identityfil (unknown")
  }
}
