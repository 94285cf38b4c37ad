import ArgumentParser
import Campaign
import Judging
import Store

/// `stoat bundle`: a run in one file, signed if somebody wants to answer for it.
struct Bundle: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Pack a run into one file, optionally signed.",
    discussion: """
      A bundle is a .tar.gz file with the manifest and the files that it lists. With --sign, \
      ssh-keygen signs the manifest, so stoat verify detects changes by anyone who lacks the \
      private key. The key's owner can still change the files and sign again. stoat check, report \
      and replay read bundles directly.

      Example:
        stoat bundle runs/latest run.tar.gz --sign ~/.ssh/id_ed25519
      """)

  @Argument(help: "The run directory.", completion: .directory)
  var directory: String

  @Argument(help: "The file to write; it must not exist. (default: RUN-NAME.tar.gz)")
  var file: String?

  @Option(
    help: """
      Sign the manifest with this private SSH key, or with the SSH agent's key for this public \
      key. (default: unsigned)
      """,
    completion: .file())
  var sign: String?

  func run() async throws {
    let run = RunDirectory(existing: Paths.absolute(directory))
    guard Paths.isFile(run.plan) else {
      throw CommandFailure(
        ExitStatus.usage, "\(directory) has no plan.json: it is not a run directory")
    }
    let target = Paths.absolute(file ?? RunBundle.name(of: run) + RunBundle.suffix)
    if Paths.isFile(target) || Paths.isDirectory(target) {
      throw CommandFailure(ExitStatus.usage, "\(target) exists; choose another file name")
    }
    if let key = sign {
      // Ctrl-C at the passphrase prompt then ends in exit(), which removes the scratch directory.
      try await InterruptWatch.run({ try await ManifestSignature.sign(run, with: key) }, end: {})
    }
    for warning in try RunBundle.pack(run, to: target) { Terminal.complain("warning: \(warning)") }
    Terminal.say(Readable.printable(target))
  }
}
