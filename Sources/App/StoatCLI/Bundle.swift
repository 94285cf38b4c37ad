import ArgumentParser
import Evidence
import Glibc
import Program
import Judging
import Nightly
import Rehearsal
import Store

/// `stoat bundle`: a run, an assessment or a night in one file, optionally signed.
struct Bundle: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bundle",
    abstract: "Pack results into one file, and sign it.",
    discussion: """
      A bundle is a .tar.gz file with the manifest and the files that it lists. With --sign, \
      ssh-keygen signs the manifest, so stoat verify detects changes by anyone who lacks the \
      private key. The key's owner can still change the files and sign again. stoat check, report \
      and replay read the bundle of a run directly.

      The bundle of an assessment or a night has its summaries and all its runs.

      Example:
        stoat bundle runs/latest run.tar.gz --sign ~/.ssh/id_ed25519
        stoat bundle nightly/latest night.tar.gz
      """)

  @Argument(
    help: "The directory of a run, assessment, rehearsal, night or store (the latest night).",
    completion: .directory)
  var directory: String

  @Argument(help: "The file to write; it must not exist. (default: DIRECTORY-NAME.tar.gz)")
  var file: String?

  @Option(
    help: """
      Sign the manifest with this private SSH key, or with the SSH agent's key for this public \
      key. (default: unsigned)
      """,
    completion: .file())
  var sign: String?

  @Flag(
    help: """
      Write a night's bundle into its store, as bundles/ID.night.tar.gz, where keep-nights bounds \
      it. It replaces an earlier bundle of that night.
      """)
  var inStore = false

  func validate() throws {
    if inStore, file != nil { throw ValidationError("pass either a file name or --in-store") }
  }

  func run() async throws {
    try Paths.requireExisting(directory)
    let night = try NightEvidence(at: Paths.absolute(directory))
    let assessment = night == nil ? AssessmentFiles(at: directory) : nil
    let rehearsal = RehearsalFiles(at: directory)
    let collection = night?.collection ?? assessment?.collection ?? rehearsal?.collection
    let run = collection?.directory ?? RunDirectory(existing: Paths.absolute(directory))
    guard collection != nil || Paths.isFile(run.plan) else {
      throw CommandFailure.usage(
        "\(directory) has no plan.json: it is not a run directory, an assessment, a rehearsal, "
          + "a night or a store"
      )
    }
    guard !inStore || night != nil else {
      throw CommandFailure.usage("\(directory) is not a night; name a file instead of --in-store")
    }
    let stored = inStore ? try night?.bundleInStore() : nil
    // An earlier bundle stays until the new one is complete.
    let target =
      stored.map { $0 + ".new" }
      ?? Paths.absolute(file ?? RunBundle.name(of: run) + RunBundle.suffix)
    if inStore { unlink(target) }
    if Paths.isFile(target) || Paths.isDirectory(target) {
      throw CommandFailure.usage("\(target) exists; choose another file name")
    }
    try collection?.checkDestination(target)
    let content =
      try night?.writeManifest() ?? assessment?.prepareBundle() ?? rehearsal?.prepareBundle()
    for warning in content?.warnings ?? [] { Terminal.complain("warning: \(warning)") }
    if let key = sign {
      // Ctrl-C at the passphrase prompt then ends in exit(), which removes the scratch directory.
      try await InterruptWatch.run({ try await ManifestSignature.sign(run, with: key) }, end: {})
    }
    if let content {
      try collection?.pack(content, to: target)
    } else {
      let warnings = try RunBundle.pack(run, to: target)
      for warning in warnings { Terminal.complain("warning: \(warning)") }
    }
    if let stored, rename(target, stored) != 0 {
      throw StoreError.system(action: "rename", path: target, code: errno)
    }
    Terminal.say(Readable.printable(stored ?? target))
  }
}
