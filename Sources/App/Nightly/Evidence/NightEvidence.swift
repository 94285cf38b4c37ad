import CanonicalJSON
package import Evidence
import Program
import RunFiles
import Environment
import Glibc
import Hosts
package import Store

/// The directory of a night that is not running, as `stoat bundle` and `stoat verify` see it.
package struct NightEvidence: Sendable {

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

  /// Creates the store's directory for bundles, and returns the path of this night's.
  package func bundleInStore() throws -> String {
    guard let store = Self.store(of: directory), let id = NightID(directory.path.lastPathName)
    else {
      throw CommandFailure.usage(
        "\(directory.path) is not in a store; name a file instead of --in-store")
    }
    try RunDirectory.makeDirectories(store.bundlesDirectory)
    let path = store.bundle(of: id)
    return LocalHost().resolvedPath(store.bundlesDirectory).map { "\($0)/\(path.lastPathName)" }
      ?? path
  }

  package var collection: RunCollection { RunCollection(directory, runsIn: "runs/") }

  /// False if it has none.
  var matchesManifest: Bool {
    let manifest = try? RunManifest(in: directory, format: .night)
    return manifest?.differences(in: directory, mayBeUnlisted: collection.isLeftOut).isEmpty == true
  }

  var isSigned: Bool { Paths.isFile("\(directory.path)/\(RunManifest.signatureName)") }

  /// Writes the night's manifest, unless the stored one is current. A night changes when it is
  /// resumed, merged or pruned; the signature of an outdated manifest is removed.
  package func writeManifest() throws -> RunCollection.Content {
    guard !isUnfinished else {
      throw CommandFailure.usage(
        "\(directory.path): the night has not ended; run stoat nightly again to finish it")
    }
    var content = try collection.content()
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

  /// A corrupt status is reported by verification.
  private var isUnfinished: Bool {
    let file = directory.path + "/status.json"
    guard Paths.isFile(file) else { return true }
    let status = try? StoreFile.status.read(file) { try NightStatus($0) }
    return status?.phase == .running
  }

}
