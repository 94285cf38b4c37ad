import ArgumentParser
import Campaign
import Judging
import Store

/// `stoat bundle`: a run in one file, signed if somebody wants to answer for it.
struct Bundle: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Pack a run into one file for somebody else; stoat verify checks it there.",
    discussion: """
      With --sign the manifest, which names the SHA-256 of every file, is signed by ssh-keygen \
      with a private key as people have it for SSH; whoever has the public key can tell that \
      nothing was changed since, not even by you.
      """)

  @Argument(help: "The directory of the run.", completion: .directory)
  var directory: String

  @Argument(help: "The file to write; it must not exist (usually NAME.tar.gz here).")
  var file: String?

  @Option(help: "Sign the manifest first, with the private key in this file.", completion: .file())
  var sign: String?

  func run() async throws {
    var path = directory
    while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    guard Paths.isFile(RunDirectory(existing: path).plan) else {
      throw CommandFailure(ExitStatus.usage, "\(directory) has no plan.json: it is no run")
    }
    let run = RunDirectory(existing: Paths.absolute(path))
    if let sign { try await ManifestSignature.sign(run, with: sign) }
    let name = run.path.split(separator: "/").last.map { String($0) } ?? "run"
    let target = Paths.absolute(file ?? name + RunBundle.suffix)
    try await RunBundle.pack(run, to: target)
    Terminal.say(Readable.printable(target))
  }
}
