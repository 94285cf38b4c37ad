import ArgumentParser
import Campaign
import Judging
import Store

/// `stoat bundle`: a run in one file, signed if somebody wants to answer for it.
struct Bundle: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Pack a run into one file for somebody else; stoat verify checks it there.",
    discussion: """
      The bundle is a .tar.gz file with the manifest and the files that it lists. With --sign, \
      ssh-keygen signs the manifest; anyone with the public key can then confirm that the files \
      are the ones that you signed. stoat check, report and replay read bundles directly.
      """)

  @Argument(help: "The directory of the run.", completion: .directory)
  var directory: String

  @Argument(help: "The file to write; it must not exist (usually NAME.tar.gz here).")
  var file: String?

  @Option(
    help: "Sign the manifest first: a private SSH key, or a public key that is in the SSH agent.",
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
      throw CommandFailure(ExitStatus.usage, "\(target) exists; name another file")
    }
    if let sign { try await ManifestSignature.sign(run, with: sign) }
    for warning in try RunBundle.pack(run, to: target) { Terminal.complain("warning: \(warning)") }
    Terminal.say(Readable.printable(target))
  }
}
