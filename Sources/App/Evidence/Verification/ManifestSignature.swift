import RunFiles
import Environment
import Glibc
import Hosts
package import Store

/// The signature of a run's manifest, and with it of all files: made and checked by
/// `ssh-keygen -Y`, whose keys people have.
package enum ManifestSignature {
  /// What signatures are for, so that none made for something else counts.
  private static let purpose = "stoat"
  private static let program = "/usr/bin/ssh-keygen"
  /// What ssh-keygen needs to reach an agent, a passphrase dialog or a security key.
  private static let signingVariables = [
    "SSH_AUTH_SOCK", "SSH_ASKPASS", "SSH_ASKPASS_REQUIRE", "SSH_SK_PROVIDER", "DISPLAY",
    "WAYLAND_DISPLAY", "XAUTHORITY", "XDG_RUNTIME_DIR", "DBUS_SESSION_BUS_ADDRESS", "HOME", "PATH",
    "TERM", "LANG",
  ]
  /// The most names that are tried for one signature.
  private static let principalLimit = 200

  /// Signs the manifest of a run. `key` is a private key, or a public key whose private half is in
  /// the agent. An earlier signature is replaced only on success.
  package static func sign(_ directory: RunDirectory, with key: String) async throws {
    let manifest = "\(directory.path)/\(RunManifest.name)"
    guard access(manifest, F_OK) == 0 else {
      throw SystemFailure(
        .failed,
        "\(directory.path) has no \(RunManifest.name) to sign; stoat check --update writes one")
    }
    try requireProgram()
    let scratch = try ScratchSpace.make()
    defer { ScratchSpace.remove(scratch) }
    let copy = "\(scratch)/\(RunManifest.name)"
    try SmallFile.replace(copy, with: SmallFile.read(manifest))
    let command = ForegroundCommand(
      executable: program, arguments: ["-q", "-Y", "sign", "-f", key, "-n", purpose, copy],
      variables: signingVariables)
    let ending = try await onOwnThread { try command.run(timeout: .seconds(300)) }
    guard ending == .exited(0) else {
      throw SystemFailure(
        .unavailable,
        "ssh-keygen could not sign with \(key) (\(ending)); a key with a passphrase needs a "
          + "terminal, or an agent (ssh-add)")
    }
    try SmallFile.replace(manifest + ".sig", with: SmallFile.read(copy + ".sig"))
  }

  /// Who signed a run. Without `signers` a good signature shows only that some key made it, and a
  /// run need not be signed.
  package static func check(
    _ directory: RunDirectory, signers: AllowedSigners?
  ) async -> RunVerification.Point {
    let manifest = "\(directory.path)/\(RunManifest.name)"
    guard access(manifest + ".sig", F_OK) == 0 else {
      return point(signers == nil ? .note : .failed, "is not signed")
    }
    guard let content = try? SmallFile.read(manifest) else {
      return point(.failed, "has a signature, but is missing or unreadable")
    }
    do {
      let signature = ["-n", purpose, "-s", manifest + ".sig"]
      let result = try await run(["-Y", "check-novalidate"] + signature, input: content)
      guard result.succeeded else {
        return point(.failed, "has a bad signature: \(oneLine(result.errors))")
      }
      guard let signers else {
        return point(
          .passed, "is signed: \(oneLine(result.output)); use --signers to check whose key it is")
      }
      return try await identify(manifest + ".sig", of: content, among: signers)
    } catch {
      return point(.unknown, "has a signature that cannot be checked: \(error)")
    }
  }

  private static func identify(
    _ signature: String, of content: [UInt8], among signers: AllowedSigners
  ) async throws -> RunVerification.Point {
    let scratch = try ScratchSpace.make()
    defer { ScratchSpace.remove(scratch) }
    let file = scratch + "/signers"
    try SmallFile.replace(file, with: Array(signers.text.utf8))
    let found = try await run(["-Y", "find-principals", "-s", signature, "-f", file])
    // It reports only the first line with the key, which may be for another namespace.
    let candidates: [String] = found.succeeded ? found.output.textLines + signers.principals : []
    for name in candidates.prefix(principalLimit) {
      let result = try await run(
        ["-Y", "verify", "-f", file, "-I", name, "-n", purpose, "-s", signature], input: content)
      if result.succeeded { return point(.passed, "is signed: \(oneLine(result.output))") }
    }
    return point(.failed, "is signed with a key that \(signers.path) does not allow")
  }

  private static func point(
    _ status: RunVerification.Status, _ text: String
  ) -> RunVerification.Point {
    RunVerification.Point(question: .signature, status: status, text: "\(RunManifest.name) \(text)")
  }

  private static func requireProgram() throws {
    guard access(program, X_OK) == 0 else {
      throw SystemFailure(.unavailable, "\(program) is missing; install OpenSSH's client")
    }
  }

  private static func run(
    _ arguments: [String], input: [UInt8] = []
  ) async throws -> CommandResult {
    try requireProgram()
    var command = Command(program, arguments, environment: ["LC_ALL": "C"])
    command.input = input
    return try await LocalHost().run(command, timeout: .seconds(30))
  }

  private static func oneLine(_ text: String) -> String { text.textLines.joined(separator: "; ") }
}
