import Execution
import ArgumentParser
import Features
import Installation
import Program
import Environment
import Operations
import Report
import Systems

/// `stoat rabbitmq`: the RabbitMQ versions in the user's cache.
struct RabbitMQCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rabbitmq",
    abstract: "Install and list RabbitMQ versions, without root.",
    discussion: """
      Versions are kept in ~/.cache/stoat, or in $XDG_CACHE_HOME/stoat. Select one with \
      --rabbitmq VERSION. To uninstall it, remove its directory.

      Example:
        stoat rabbitmq install 3.13.7
        stoat rabbitmq list
      """,
    subcommands: [RabbitMQInstall.self, RabbitMQList.self])
}

/// `stoat rabbitmq install`: one more version for `--rabbitmq`.
struct RabbitMQInstall: AsyncParsableCommand {
  private static let repositories = [InstallSource.debian, .condaForge].map(\.rawValue)

  static let configuration = CommandConfiguration(
    commandName: "install",
    abstract: "Install a RabbitMQ version from Debian, conda-forge or an archive.",
    discussion: """
      Debian's packages need apt-get, dpkg-deb, patchelf and file; conda-forge needs micromamba. \
      Both include Erlang. A generic-unix archive uses an Erlang that is already on this machine. \
      An archive at a URL needs curl and --sha256. A version that is already installed is left \
      unchanged.

      Exit codes: 0 installed, 64 usage error, 65 invalid archive or wrong checksum, 69 the \
      download failed or a program is missing, 130 interrupted.

      Example:
        stoat rabbitmq install 3.13.7
        stoat rabbitmq install 3.10.8 --from conda-forge
        stoat rabbitmq install rabbitmq-server-generic-unix-4.1.8.tar.xz --erlang /opt/erlang
      """)

  @Argument(
    help: ArgumentHelp(
      "A version (3.13.7), a series (3.13) for its newest known one, or an archive's path or URL.",
      valueName: "version"),
    completion: .custom { _, _, _ in RabbitMQRelease.catalogue.map(\.version) })
  var target: String?

  @Option(
    help: """
      Download from debian or conda-forge. (default: whichever has the version and its tools on \
      this machine, Debian first)
      """,
    completion: .list(Self.repositories))
  var from: String?

  @Option(
    help: "The path or URL of a generic-unix archive with that version. (default: download)",
    completion: .file())
  var archive: String?

  @Option(
    help: ArgumentHelp(
      "The archive's SHA-256 checksum; required for a URL. (default: none)", valueName: "hex"))
  var sha256: String?

  @Option(
    help: """
      The Erlang for an archive: a directory with bin/erl, or an installed RabbitMQ version whose \
      Erlang to share. (default: a supported one, from PATH or from an installed version)
      """,
    completion: .directory)
  var erlang: String?

  func run() async throws {
    let session = InstallSession { Terminal.complain($0) }
    let install = try installation(in: session)
    let outcome = try await InterruptWatch.run(install, end: { await session.interrupt() })
    let found = try await RabbitMQInstallation.local(home: UnpackedRabbitMQ.home(outcome.version))
    try found.checkErlang()
    if case .unsupported(let reason) = found.erlangCompatibility {
      Terminal.complain("warning: \(reason); nodes may not run on Erlang \(found.erlangVersion)")
    }
    if let warning = found.versionWarning { Terminal.complain("warning: \(warning)") }
    let state = outcome.isNew ? "is installed" : "was already installed"
    Terminal.say("RabbitMQ \(found.version) on Erlang \(found.erlangVersion) \(state). To test it:")
    Terminal.say("  stoat compare --rabbitmq \(outcome.version)")
  }

  /// Checks the arguments, and returns the work that they ask for.
  private func installation(
    in session: InstallSession
  ) throws -> @Sendable () async throws -> InstallOutcome {
    let erlang = self.erlang
    if let file = archive ?? target.flatMap({ Self.isPath($0) ? $0 : nil }) {
      guard from == nil else {
        throw CommandFailure.usage("use either --from or an archive, not both")
      }
      let expected = archive == nil ? nil : target
      let source = try ArchiveSource(file, sha256: sha256)
      return {
        try await ArchiveInstaller(session).install(source, expecting: expected, erlang: erlang)
      }
    }
    guard let version = target else {
      throw CommandFailure.usage(
        "give a version or an archive; stoat rabbitmq list shows the versions")
    }
    guard erlang == nil else {
      throw CommandFailure.usage(
        "--erlang applies only to an archive: downloads include their Erlang")
    }
    guard sha256 == nil else { throw CommandFailure.usage("--sha256 applies only to an archive") }
    let source = try from.map { name -> InstallSource in
      try known("source", name, among: Self.repositories) {
        Self.repositories.contains($0) ? InstallSource(rawValue: $0) : nil
      }
    }
    return { try await PackageInstaller(session).install(version, from: source) }
  }

  private static func isPath(_ text: String) -> Bool {
    text.contains(byte: "/")
      || [".tar", ".xz", ".gz", ".tgz", ".txz"].contains(where: { text.hasSuffix($0) })
  }
}

/// `stoat rabbitmq list`: the installed versions and those that can be installed.
struct RabbitMQList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the installed RabbitMQ versions and those known to be installable.",
    discussion: """
      Needs no network. For a version that is not installed, the Erlang column shows the major \
      versions that it supports.

      Example:
        stoat rabbitmq list
      """)

  func run() async throws {
    var rows: [[String]] = []
    if let found = try? await RabbitMQInstallation.local(home: nil) {
      rows.append(Self.row(found.version, status: "default", source: "system", found))
    }
    let (installed, incomplete) = (UnpackedRabbitMQ.versions, UnpackedRabbitMQ.incompleteVersions)
    for version in installed {
      let found = try? await RabbitMQInstallation.local(home: UnpackedRabbitMQ.home(version))
      let source = UnpackedRabbitMQ.source(of: version).rawValue
      let works = found.map { (try? $0.checkErlang()) != nil } ?? false
      rows.append(Self.row(version, status: works ? "installed" : "broken", source: source, found))
    }
    for version in incomplete {
      let source = UnpackedRabbitMQ.source(of: version).rawValue
      rows.append(Self.row(version, status: "incomplete", source: source, nil))
    }
    let present = installed + incomplete
    for release in RabbitMQRelease.catalogue where !present.contains(release.version) {
      let sources = release.sources.map(\.rawValue).joined(separator: ", ")
      rows.append(Self.row(release.version, status: "available", source: sources, nil))
    }
    let columns = ["status", "source", "Erlang", "mirrored queues"].map(DataTable.Column.figure)
    let table = DataTable("", [""] + columns, texts: rows)
    for line in table.lines(Terminal.style) { Terminal.say(line) }
    Terminal.say("\nstoat rabbitmq install VERSION installs into \(UnpackedRabbitMQ.cache).")
    Terminal.say("It also accepts other versions on conda-forge, and generic-unix archives.")
  }

  private static func row(
    _ version: String, status: String, source: String, _ found: RabbitMQInstallation?
  ) -> [String] {
    let erlang = found?.erlangVersion ?? ErlangCompatibility.majorVersions(for: version) ?? "-"
    let hasMirrors = BrokerRelease(numbersIn: version).has(.mirroredQueues)
    return [version, status, source, erlang, hasMirrors ? "yes" : "no"]
  }
}
