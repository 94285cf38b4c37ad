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

  private static func manifest(of directory: RunDirectory) -> String {
    "\(directory.path)/\(RunManifest.name)"
  }

  /// Signs the manifest of a run with the private key in a file.
  package static func sign(_ directory: RunDirectory, with key: String) async throws {
    let manifest = manifest(of: directory)
    guard access(manifest, F_OK) == 0 else {
      throw SystemFailure(
        .failed, "\(directory.path) has no \(RunManifest.name), so there is nothing to sign")
    }
    unlink(manifest + ".sig")
    let result = try await run(["-Y", "sign", "-f", key, "-n", purpose, manifest])
    guard result.succeeded else {
      throw SystemFailure(
        .unavailable, "ssh-keygen signs nothing with \(key): \(words(result.errors))")
    }
  }

  /// Whether the signature of a run is good; nil if there is none.
  ///
  /// `signers` is a file of keys that are trusted, as ssh-keygen(1) has it; without one the
  /// signature says only that the key it names made it.
  package static func check(
    _ directory: RunDirectory, signers: String?
  ) async -> RunVerification.Point? {
    let manifest = manifest(of: directory)
    let signature = manifest + ".sig"
    guard access(signature, F_OK) == 0 else {
      return signers == nil
        ? nil : .init(isGood: false, text: "\(RunManifest.name) is not signed")
    }
    do {
      let content = try SmallFile.read(manifest)
      if let signers { try requireSigners(signers) }
      let arguments: [String]
      if let signers {
        let found = try await run(["-Y", "find-principals", "-s", signature, "-f", signers])
        guard found.succeeded, let name = found.output.split(separator: "\n").first else {
          return .init(
            isGood: false, text: "\(RunManifest.name) is signed by none of those in \(signers)")
        }
        arguments = ["-Y", "verify", "-f", signers, "-I", String(name)]
      } else {
        arguments = ["-Y", "check-novalidate"]
      }
      let result = try await run(arguments + ["-n", purpose, "-s", signature], input: content)
      let words = Self.words(result.succeeded ? result.output : result.errors)
      let trust =
        signers == nil && result.succeeded
        ? "; anybody can sign: whom you trust says --signers" : ""
      return .init(isGood: result.succeeded, text: "\(RunManifest.name): \(words)\(trust)")
    } catch {
      return .init(isGood: nil, text: "the signature cannot be checked: \(error)")
    }
  }

  /// Throws if nobody is named in a file of signers, which ssh-keygen takes for "not he".
  package static func requireSigners(_ path: String) throws {
    let lines = String(decoding: try SmallFile.read(path), as: UTF8.self).split(separator: "\n")
    let isNamed = lines.contains { line in
      let words = line.split(separator: " ")
      return words.count > 2 && !line.hasPrefix("#") && !words[0].hasPrefix("ssh-")
    }
    if !isNamed {
      throw SystemFailure(
        .failed,
        "\(path) names no signer: a line has a name and then the key, as in "
          + "`somebody ssh-ed25519 AAAA…`")
    }
  }

  private static func run(
    _ arguments: [String], input: [UInt8] = []
  ) async throws -> CommandResult {
    guard access(program, X_OK) == 0 else {
      throw SystemFailure(.unavailable, "\(program) is not there")
    }
    var command = Command(program, arguments, environment: ["LC_ALL": "C"])
    command.input = input
    return try await LocalHost().run(command, timeout: .seconds(30))
  }

  private static func words(_ text: String) -> String {
    text.split(separator: "\n").joined(separator: "; ")
  }
}
