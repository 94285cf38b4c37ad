import CanonicalJSON
import Evidence
import Program
import RunFiles
import Environment
import Glibc
import Hosts
package import Store

/// The directory of a night that is not running, as `stoat bundle` and `stoat verify` see it.
package struct NightEvidence: Sendable {
  /// What a bundle of the night holds.
  package struct Content: Sendable {
    /// Relative paths, without the night's manifest and its signature.
    var files: [String] = []
    package var warnings: [String] = []
  }

  /// Without symbolic links.
  package let directory: RunDirectory

  /// The night at `path`, or the latest night if `path` is a store; nil if it is neither. Throws if
  /// the night is running.
  package init?(at path: String) throws {
    let isStore = NightStore.isStore(path)
    let night: String = try isStore ? Self.latestNight(in: path) : path
    guard let resolved = LocalHost().resolvedPath(night),
      RunBundle.isNight(RunDirectory(existing: resolved))
    else {
      guard isStore else { return nil }
      throw CommandFailure(
        ExitStatus.corrupt, "\(night)/\(RunBundle.nightPlanName) is missing; restore the file"
      )
    }
    directory = RunDirectory(existing: resolved)
    if let store = Self.store(of: directory), store.isLocked, isUnfinished {
      throw CommandFailure(
        StoreLock.inUse, "\(resolved): the night is still running; wait for it to end")
    }
  }

  /// A copy of a store, such as a CI artifact, may lack the link.
  private static func latestNight(in path: String) throws -> String {
    let link = "\(path)/\(LatestLink.name)"
    if DirectoryEntry(link) != .missing { return link }
    let store = try NightStore(existing: path)
    if let newest = try store.nightIDs().last { return store.directory(of: newest) }
    throw CommandFailure(
      store.isLocked ? StoreLock.inUse : ExitStatus.usage,
      "\(path) has no night yet; run stoat nightly, and wait for it to end")
  }

  /// The store that holds a night's directory, if any.
  static func store(of night: RunDirectory) -> NightStore? {
    try? NightStore(existing: night.path + "/../..")
  }

  /// Whether a file in a night's directory is no evidence: derived and temporary files, links to
  /// runs, and the sockets and data directories that a killed cluster leaves.
  static func isLeftOut(_ path: String, of night: RunDirectory) -> Bool {
    let names = path.fields(separatedBy: "/")
    if path.hasSuffix(".new") || path.hasBytePrefix(".") { return true }
    guard names.count >= 2, names[0] == "runs" else { return false }
    if DirectoryEntry("\(night.path)/runs/\(names[1])") == .link { return true }
    let inner = Array(names.dropFirst(2))
    if RunManifest.isDerived(inner.joined(separator: "/")) { return true }
    if inner.count > 3, inner[0] == "nodes", inner[2] == "data" { return true }
    var status = stat()
    return stat("\(night.path)/\(path)", &status) == 0 && status.st_mode & S_IFMT != S_IFREG
  }

  /// Writes the night's manifest, unless the stored one is current. A night changes when it is
  /// resumed, merged or pruned; the signature of an outdated manifest is removed.
  package func writeManifest() throws -> Content {
    guard !isUnfinished else {
      throw CommandFailure(
        ExitStatus.usage,
        "\(directory.path): the night has not ended; run stoat nightly again to finish it")
    }
    var content = try self.content()
    let manifest = try RunManifest(of: directory, files: content.files, format: .night)
    let earlier = try RunManifest(in: directory, format: .night)
    if earlier == manifest { return content }
    try manifest.write(to: directory)
    let wasSigned = unlink("\(directory.path)/\(RunManifest.signatureName)") == 0
    if earlier != nil {
      let remark = wasSigned ? ", and the earlier signature was removed" : ""
      content.warnings.append(
        "the night has changed since it was last bundled; its manifest was replaced\(remark)")
    }
    return content
  }

  /// Refuses an absolute path inside the night, where a bundle would invalidate the manifest.
  package func checkDestination(_ path: String) throws {
    let folder: String = path.cut(atLast: "/")?.before ?? ""
    guard let resolved = LocalHost().resolvedPath(folder),
      (resolved + "/").hasBytePrefix(directory.path + "/")
    else { return }
    throw CommandFailure(
      ExitStatus.usage, "\(path) would be inside the night's directory; name a file outside it")
  }

  /// Writes the bundle to `path`, which must not exist.
  package func pack(_ content: Content, to path: String) throws {
    let own = [RunManifest.name, RunManifest.signatureName]
    let present = own.filter { Paths.isFile("\(directory.path)/\($0)") }
    try RunBundle.pack(directory, files: present + content.files, to: path)
  }

  /// A corrupt status is reported by verification.
  private var isUnfinished: Bool {
    let file = directory.path + "/status.json"
    guard Paths.isFile(file) else { return true }
    let status = try? StoreFile.status.read(file) { try NightStatus($0) }
    return status?.phase == .running
  }

  /// A run with a manifest contributes the same files as to its own bundle.
  private func content() throws -> Content {
    var content = Content()
    var manifests: [String: RunManifest] = [:]
    for name in Paths.readableEntries(of: directory.path + "/runs") ?? [] {
      let run = RunDirectory(existing: "\(directory.path)/runs/\(name)")
      guard DirectoryEntry(run.path) == .directory, let manifest = try RunManifest(in: run) else {
        continue
      }
      manifests[name] = manifest
      content.warnings += RunBundle.warnings(about: run, manifest).map { "runs/\(name)/\($0)" }
    }
    content.files = RunManifest.entries(in: directory).filter { path in
      let names = path.fields(separatedBy: "/", maxSplits: 2)
      if names.count == 3, names[0] == "runs", let manifest = manifests[names[1]] {
        return manifest.covers(names[2])
      }
      let isOwn = path == RunManifest.name || path == RunManifest.signatureName
      return !isOwn && !Self.isLeftOut(path, of: directory)
    }
    return content
  }
}
