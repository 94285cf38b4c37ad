import ArgumentParser
import Campaign
import Judging
import Store

/// `stoat verify`: whether the files of a run are what they were, and say what its history says.
struct Verify: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Check that nobody changed a run, and that its reports say what its history says.",
    discussion: """
      Compares every file of a run's directory with the SHA-256 in its manifest, judges the \
      history by the plan again, and makes results and reports again. Each difference is named. \
      What only the run could tell (environment, duration, warnings) is protected by the manifest \
      alone, and by a signature if stoat bundle --sign made one. Exit codes: 0 nothing differs, \
      65 something does, 2 it cannot be told.
      """)

  @Argument(help: "Run directories, or files that stoat bundle made.", completion: .file())
  var runs: [String]

  @Option(
    help: """
      Whose signatures are trusted: a file with a name and a public key a line, as ssh-keygen(1) \
      has it for allowed signers. A run that none of them signed is not verified.
      """,
    completion: .file())
  var signers: String?

  func run() async throws {
    if let signers {
      do {
        try ManifestSignature.requireSigners(signers)
      } catch {
        throw CommandFailure(ExitStatus.usage, "--signers: \(error)")
      }
    }
    var worst: Int32 = 0
    for path in runs {
      guard Paths.isFile(path) || Paths.isDirectory(path) else {
        throw CommandFailure(ExitStatus.usage, "there is no \(path)")
      }
      if runs.count > 1 { Terminal.say("== \(Readable.printable(path))") }
      let isGood =
        if Paths.isFile(path) {
          try await RunBundle.withContent(of: path) { try await tell(of: $0) }
        } else {
          try await tell(of: RunDirectory(existing: path))
        }
      switch isGood {
      case true: Terminal.say("verified")
      case false:
        Terminal.say("not what it was, or not what its history says")
        worst = ExitStatus.corrupt
      case nil:
        Terminal.say("nothing is wrong as far as it can be told")
        worst = max(worst, ExitStatus.unknown)
      }
    }
    if worst != 0 { throw ExitCode(worst) }
  }

  /// Prints what was looked at in a run's directory; whether all is as it should be.
  private func tell(of directory: RunDirectory) async throws -> Bool? {
    var verification = try RunVerification(of: directory.path)
    if let point = await ManifestSignature.check(directory, signers: signers) {
      verification.add(point)
    }
    for point in verification.points {
      let mark = point.isGood.map { $0 ? "✓" : "✗" } ?? "?"
      Terminal.say("\(mark) \(Readable.printable(point.text))")
    }
    return verification.isGood
  }
}
