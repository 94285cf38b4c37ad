import Environment
import Hosts

/// A file of `RevokedHostKeys`: public keys, one per line, or a binary key revocation list (KRL).
struct RevocationList {
  let path: String
  let config: SSHConfig

  private static let krlMagic = Array("SSHKRL\n\0".utf8)

  /// Throws if the file cannot be checked; as in OpenSSH, no host is trusted then.
  func contains(_ key: PublicKey, limit: StepLimit) async throws(SystemFailure) -> Bool {
    if TextFile.isRegular(path),
      LocalHost().read(path, from: 0, limit: Self.krlMagic.count) == Self.krlMagic
    {
      return try await queryKRL(for: key, limit: limit)
    }
    guard let text = TextFile.read(path) else { throw failure("it is missing or unreadable") }
    for (index, line) in text.textLines.enumerated() {
      let words = TextFile.words(of: line)
      if words.isEmpty { continue }
      guard words.count >= 2, let listed = PublicKey(base64: words[1]) else {
        throw failure("line \(index + 1) is not a public key")
      }
      if listed.plain == key { return true }
    }
    return false
  }

  private func queryKRL(for key: PublicKey, limit: StepLimit) async throws(SystemFailure) -> Bool {
    guard let keygen = config.program(named: "ssh-keygen") else {
      throw failure("it is a KRL, and ssh-keygen, which reads those, is not on the PATH")
    }
    let command = Command(
      keygen, ["-Q", "-f", path, "/dev/stdin"], environment: config.environment,
      input: "\(key.type) \(key.base64)\n")
    let result = try await LocalHost().run(command, timeout: limit.remaining)
    if result.output.contains("REVOKED") { return true }
    guard result.succeeded else {
      let reason = result.errors.textLines.joined(separator: "; ")
      throw failure("ssh-keygen -Q failed (\(result.ending)): \(reason)")
    }
    return false
  }

  private func failure(_ reason: String) -> SystemFailure {
    SystemFailure(
      .unavailable,
      "cannot check host keys against RevokedHostKeys \(path): \(reason). No login is possible "
        + "until the file can be checked or the setting is removed.")
  }
}
