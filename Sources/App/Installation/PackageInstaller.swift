import Program
import CScripts
import Environment
import Hosts
import Systems

/// Downloads a RabbitMQ with its Erlang from Debian or conda-forge into the user's cache.
package struct PackageInstaller: Sendable {
  /// An exit code of scripts/rabbitmq.
  private static let versionIsGoneStatus: Int32 = 3

  private let session: InstallSession

  package init(_ session: InstallSession) {
    self.session = session
  }

  /// Installs a version or the newest of a series. Without `source`, uses the first repository that
  /// has the version and whose tools are on this machine.
  package func install(_ text: String, from source: InstallSource?) async throws -> InstallOutcome {
    let release = try RabbitMQRelease.resolve(text, from: source)
    // Needs no lock, so it also succeeds with a read-only cache.
    if let outcome = try existing(release.version, from: source) { return outcome }
    return try await session.exclusively {
      if let outcome = try existing(release.version, from: source) { return outcome }
      if release.sources.contains(.debian), missingDebianTools.isEmpty,
        let outcome = try await installFromDebian(release.version)
      {
        return outcome
      }
      if release.sources.contains(.condaForge), let micromamba {
        do {
          return try await installFromCondaForge(release.version, with: micromamba)
        } catch let failure as CommandFailure
          where failure.status == ExitStatus.unavailable && lacksToolsForOnlySource(of: release)
        {
          throw unavailable(release)
        }
      }
      throw unavailable(release)
    }
  }

  private func existing(_ version: String, from source: InstallSource?) throws -> InstallOutcome? {
    guard let name = installedName(of: version) else { return nil }
    try UnpackedRabbitMQ.checkNotMoved(name)
    let actual = UnpackedRabbitMQ.source(of: name)
    if let source, source != actual {
      throw CommandFailure.conflict(with: name, "from \(actual.rawValue)")
    }
    return InstallOutcome(version: name, isNew: false)
  }

  /// A Debian package such as 4.0.5-6 may be installed under the name 4.0.5.
  private func installedName(of version: String) -> String? {
    UnpackedRabbitMQ.versions.first {
      $0 == version || UnpackedRabbitMQ.packages(of: $0).contains("rabbitmq-server \(version)")
    }
  }

  private var missingDebianTools: [String] {
    ["bash", "apt-get", "dpkg-deb", "patchelf", "file"].filter { session.program($0) == nil }
  }

  /// Whether only Debian is known to have the release, and its packages cannot be unpacked here.
  private func lacksToolsForOnlySource(of release: RabbitMQRelease) -> Bool {
    let known = RabbitMQRelease.catalogue.first { $0.version == release.version }
    return known?.sources == [.debian] && release.sources.contains(.debian)
      && !missingDebianTools.isEmpty
  }

  /// micromamba's shell hook defines a function and sets MAMBA_EXE, but does not extend PATH.
  private var micromamba: String? {
    if let path = session.program("micromamba") { return path }
    return session.environment["MAMBA_EXE"].flatMap {
      LocalHost().isExecutable($0) ? Paths.absolute($0) : nil
    }
  }

  private func unavailable(_ release: RabbitMQRelease) -> CommandFailure {
    var lines = ["cannot download RabbitMQ \(release.version):"]
    if release.sources.contains(.debian), missingDebianTools.isEmpty {
      lines.append("Debian does not have this version.")
    } else if release.sources.contains(.debian) {
      lines.append(
        "Debian's packages need programs that are not in PATH: "
          + missingDebianTools.joined(separator: ", ")
          + ". On Debian, apt-get install patchelf file provides them.")
    }
    if release.sources.contains(.condaForge), !lacksToolsForOnlySource(of: release) {
      lines.append(
        "conda-forge needs micromamba, which is not in PATH. It is a single file and needs no "
          + "root: download it as described at "
          + "https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html and "
          + "put it in PATH or set MAMBA_EXE.")
    }
    lines.append("You can also install its generic-unix archive: stoat rabbitmq install FILE.")
    return CommandFailure(ExitStatus.unavailable, lines.joined(separator: "\n  "))
  }

  /// Nil if Debian no longer has the version.
  private func installFromDebian(_ version: String) async throws -> InstallOutcome? {
    session.report("downloading RabbitMQ \(version) from Debian")
    let script = String(cString: stoat_debian_script())
    let result = try await session.run(
      "bash", ["-c", script, "rabbitmq", version], variables: ["STOAT_STAGING": session.staging])
    if result.ending == .exited(Self.versionIsGoneStatus) {
      let reason = result.errors.textLines.last ?? ""
      session.report(reason.removingBytePrefix("rabbitmq: ") ?? reason)
      return nil
    }
    guard result.succeeded, let name = installedName(of: version) else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "could not install RabbitMQ \(version) from Debian \(result.failureSummary)")
    }
    return InstallOutcome(version: name, isNew: true)
  }

  /// A conda prefix contains its own path, so it is created in its final place.
  private func installFromCondaForge(
    _ version: String, with micromamba: String
  ) async throws -> InstallOutcome {
    let directory = try InstallDirectory(
      creating: UnpackedRabbitMQ.directory(of: version), source: .condaForge)
    let prefix = directory.path + "/conda"
    session.report("downloading RabbitMQ \(version) from conda-forge")
    // --quiet would also hide the reason for a failure.
    let result = try await session.run(
      micromamba,
      [
        "create", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge",
        "rabbitmq-server==\(version)",
      ])
    guard result.succeeded else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "micromamba could not install RabbitMQ \(version) from conda-forge "
          + "\(result.failureSummary)\nstoat rabbitmq list shows the known versions. For others, "
          + "download the generic-unix archive and run stoat rabbitmq install FILE.")
    }
    try directory.link("home", to: "conda/lib/rabbitmq")
    try directory.link("erlang", to: "conda/lib/erlang")
    let found = try await RabbitMQInstallation.find(
      home: directory.home, on: LocalHost(), searchPath: [])
    try found.checkErlang()
    let records = LocalHost().directoryEntries(prefix + "/conda-meta")
    try directory.complete(packages: records.compactMap { Self.packageLine(ofRecord: $0) })
    return InstallOutcome(version: version, isNew: true)
  }

  /// `NAME VERSION-BUILD` for the file `NAME-VERSION-BUILD.json`.
  private static func packageLine(ofRecord file: String) -> String? {
    guard let name = file.cut(atLast: "."), name.after == "json",
      let build = name.before.cut(atLast: "-"), let version = build.before.cut(atLast: "-")
    else { return nil }
    return "\(version.before) \(version.after)-\(build.after)"
  }
}
