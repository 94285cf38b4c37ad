import Program
import Environment
import Hosts
import Systems

/// Unpacks a generic-unix archive into the user's cache and links it to an Erlang that suits it.
package struct ArchiveInstaller: Sendable {
  private let session: InstallSession
  private let host = LocalHost()

  package init(_ session: InstallSession) {
    self.session = session
  }

  /// Installs `archive`, which must contain the version or series `expected` if that is given.
  /// `erlang` is a directory or an installed RabbitMQ version; nil chooses a supported Erlang.
  package func install(
    _ archive: ArchiveSource, expecting expected: String?, erlang: String?
  ) async throws -> InstallOutcome {
    try await session.exclusively {
      let (file, checksum) = try await archive.fetch(in: session)
      let directory = try InstallDirectory(creating: session.staging + "/new", source: .archive)
      let version = try await unpack(file, named: archive.name, to: directory.home)
      if let expected, RabbitMQRelease.match(expected, among: [version]) == nil {
        throw CommandFailure.usage("\(archive.name) contains RabbitMQ \(version), not \(expected)")
      }
      let packages = ["rabbitmq-server \(version)-generic-unix (SHA-256 \(checksum))"]
      let target = UnpackedRabbitMQ.directory(of: version)
      let isInstalled = UnpackedRabbitMQ.versions.contains(version)
      if isInstalled {
        guard UnpackedRabbitMQ.packages(of: version) == packages else {
          let source = UnpackedRabbitMQ.source(of: version)
          throw CommandFailure.conflict(
            with: version, source == .archive ? "from another archive" : "from \(source.rawValue)")
        }
        if erlang == nil { return reinstalled(version) }
      }
      let root = try await erlangRoot(erlang, for: directory.home, version: version)
      if isInstalled {
        guard host.resolvedPath(target + "/erlang") == root else {
          throw CommandFailure.conflict(with: version, "with another Erlang")
        }
        return reinstalled(version)
      }
      try directory.link("erlang", to: root)
      try directory.complete(packages: packages)
      try InstallDirectory.checkVacant(target)
      try InstallDirectory.move(directory.path, to: target)
      return InstallOutcome(version: version, isNew: true)
    }
  }

  private func reinstalled(_ version: String) -> InstallOutcome {
    UnpackedRabbitMQ.markInstalledLast(version)
    return InstallOutcome(version: version, isNew: false)
  }

  /// Makes the archive's RabbitMQ directory `home`, and returns its version.
  private func unpack(_ file: String, named archive: String, to home: String) async throws -> String
  {
    let content = session.staging + "/content"
    try host.makeDirectory(content)
    session.report("unpacking \(archive)")
    let result = try await session.run(
      "tar", ["-x", "--no-same-owner", "-f", file, "-C", content])
    guard result.succeeded else {
      throw CommandFailure(
        ExitStatus.corrupt, "tar could not unpack \(archive) \(result.failureSummary)")
    }
    let invalid = CommandFailure(
      ExitStatus.corrupt,
      "\(archive) is not a generic-unix build of RabbitMQ, which has sbin/rabbitmq-server and "
        + "plugins/rabbit-VERSION: download rabbitmq-server-generic-unix-VERSION.tar.xz from "
        + "https://github.com/rabbitmq/rabbitmq-server/releases")
    let trees = [content] + host.directoryEntries(content).map { "\(content)/\($0)" }
    guard let tree = trees.first(where: { host.isExecutable("\($0)/sbin/rabbitmq-server") })
    else { throw invalid }
    try InstallDirectory.move(tree, to: home)
    // The version comes from the archive and becomes part of a path.
    guard let version = try? await RabbitMQInstallation.version(ofTree: home, on: host),
      RabbitMQRelease.isWellFormed(version)
    else { throw invalid }
    return version
  }

  private func erlangRoot(
    _ chosen: String?, for home: String, version: String
  ) async throws -> String {
    let installed = UnpackedRabbitMQ.versions
    func programs(of version: String) -> String {
      UnpackedRabbitMQ.directory(of: version) + "/erlang/bin"
    }
    if let chosen {
      let directory = Paths.absolute(chosen)
      let path: [String] =
        RabbitMQRelease.match(chosen, among: installed).map { [programs(of: $0)] }
        ?? [directory + "/bin", directory + "/erlang/bin", directory]
      guard path.contains(where: { host.isExecutable($0 + "/erl") }) else {
        throw CommandFailure.usage(
          "--erlang \(chosen): expected a directory with bin/erl, or an installed RabbitMQ version")
      }
      let found = try await RabbitMQInstallation.find(home: home, on: host, searchPath: path)
      if case .tooOld(let reason) = found.erlangCompatibility {
        throw CommandFailure(
          ExitStatus.unavailable, "\(reason), but --erlang \(chosen) is \(found.erlangVersion)")
      }
      return found.erlangRoot
    }
    // The machine's Erlang comes first, because it outlives the cache's other directories.
    var paths: [[String]?] = [nil]
    for other in installed.reversed() { paths.append([programs(of: other)]) }
    var rejected: [String] = []
    for path in paths {
      guard let found = try? await RabbitMQInstallation.find(home: home, on: host, searchPath: path)
      else { continue }
      if found.erlangCompatibility == .supported { return found.erlangRoot }
      if !rejected.contains(found.erlangVersion) { rejected.append(found.erlangVersion) }
    }
    throw Self.noErlang(for: version, rejected: rejected)
  }

  private static func noErlang(for version: String, rejected: [String]) -> CommandFailure {
    let needed = ErlangCompatibility.majorVersions(for: version).map { " \($0)" } ?? ""
    let found = rejected.isEmpty ? "none" : rejected.joined(separator: ", ")
    return CommandFailure(
      ExitStatus.unavailable,
      "RabbitMQ \(version) needs Erlang\(needed), which the archive does not include (found: "
        + "\(found)). Pass --erlang DIR, or first install a version that comes with a suitable "
        + "Erlang: see stoat rabbitmq list.")
  }
}
