import Environment
import Hosts
import Store
import TestSupport
import Testing

@testable import Evidence
@testable import RunFiles

struct ManifestSignatureTests {
  private let scratch: ScratchDirectory
  private let directory: RunDirectory

  init() throws {
    let scratch = try ScratchDirectory()
    self.scratch = scratch
    directory = RunDirectory(existing: scratch.file("run"))
    try RunDirectory.makeDirectories(directory.path)
    try SmallFile.replace(directory.plan, with: [1])
    try RunManifest(of: directory).write(to: directory)
  }

  /// Makes a key pair and returns the public key without its comment.
  private func makeKey(_ name: String) async throws -> String {
    let key = scratch.file(name)
    let made = try await LocalHost().run(
      Command("/usr/bin/ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]),
      timeout: .seconds(20))
    try #require(made.succeeded, "\(made.errors)")
    let line = String(decoding: try SmallFile.read(key + ".pub"), as: UTF8.self)
    return line.fields(separatedBy: " ").prefix(2).joined(separator: " ")
  }

  private func status(signers text: String?) async throws -> RunVerification.Status {
    let signers = try text.map { try AllowedSigners(path: scratch.write("signers", $0)) }
    return await ManifestSignature.check(directory, signers: signers).status
  }

  @Test func signersAreReadAsSSHKeygenReadsThem() async throws {
    let key = try await makeKey("key")
    let other = try await makeKey("other")
    #expect(try await status(signers: nil) == .note)
    #expect(try await status(signers: "alice \(key)\n") == .failed)
    try await ManifestSignature.sign(directory, with: scratch.file("key"))
    let cases: [(text: String, expected: RunVerification.Status)] = [
      ("alice \(key) a comment", .passed), ("alice\t\(key)\r\n", .passed),
      ("\u{FEFF}# team\n\n  ssh-admin,bob \(key)\n", .passed), ("\"A B\" \(key)\n", .passed),
      ("*@example.com namespaces=\"stoat\" \(key)\n", .passed),
      ("alice namespaces=\"git\" \(key)\nbob \(key)\n", .passed),
      ("alice namespaces=\"git\" \(key)\n", .failed), ("alice \(other)\n", .failed),
      ("alice valid-before=\"20000101\" \(key)\n", .failed),
    ]
    for (text, expected) in cases {
      #expect(try await status(signers: text) == expected, "\(text)")
    }
    for text in ["", "\(key) alice@host\n", "# alice \(key)\n"] {
      let path = try scratch.write("signers", text)
      #expect(throws: (any Error).self, "\(text)") { try AllowedSigners(path: path) }
    }
  }

  @Test func aSignatureSurvivesAFailedAttemptButNotANewManifest() async throws {
    _ = try await makeKey("key")
    try await ManifestSignature.sign(directory, with: scratch.file("key"))
    await #expect(throws: SystemFailure.self) {
      try await ManifestSignature.sign(directory, with: scratch.file("absent"))
    }
    #expect(try await status(signers: nil) == .passed)
    try SmallFile.replace(directory.plan, with: [2])
    try RunManifest(of: directory).write(to: directory)
    #expect(try await status(signers: nil) == .failed)
    try await ManifestSignature.sign(directory, with: scratch.file("key"))
    #expect(try await status(signers: nil) == .passed)
  }
}
