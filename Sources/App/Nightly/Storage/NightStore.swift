import Program
import CanonicalJSON
import Environment
import Glibc
import Store

/// The directory that holds nights: their plans, run records and run directories.
///
/// Each file is replaced atomically, so readers need no lock and a killed writer leaves a readable
/// store. Writers hold `lock()`. The layout is described in docs/reference/nights.md.
///
/// A running night reserves 4 MiB in `.reserve`, so that it can write its summary on a full disk.
package struct NightStore: Sendable {
  /// Absolute, without a trailing slash.
  package let path: String

  /// Opens the store at `path`, or makes one there beside whatever the directory holds. Throws if
  /// the store would have to replace something that it did not make.
  package init(creating path: String) throws {
    self.path = try Self.normalized(path)
    try checkLatest()
    if !Self.isStore(self.path) {
      do {
        try create()
      } catch {
        // Another process may have made the store in the meantime.
        if !Self.isStore(self.path) { throw error }
      }
    }
    try StoreFile.store.read(marker) { _ in }
  }

  package init(existing path: String) throws {
    self.path = try Self.normalized(path)
    guard Self.isStore(self.path) else {
      let problem = Paths.isDirectory(self.path) ? "it has no store.json" : "no such directory"
      throw CommandFailure.usage(
        "\(path): not a nightly store: \(problem); pass the --store directory of stoat nightly")
    }
    try StoreFile.store.read(marker) { _ in }
  }

  package static func isStore(_ path: String) -> Bool { Paths.isFile(path + "/store.json") }

  /// Throws a `CommandFailure` with status 75 if another process is writing to the store.
  package func lock() throws -> StoreLock { try StoreLock(directory: path) }

  package var isLocked: Bool { StoreLock.isHeld(directory: path) }

  // MARK: - Paths

  package func directory(of night: NightID) -> String { "\(path)/nights/\(night)" }

  package func runsDirectory(of night: NightID) -> String { directory(of: night) + "/runs" }

  package func recordsDirectory(of night: NightID) -> String { directory(of: night) + "/records" }

  package func shardDirectory(of night: NightID, index: Int) -> String {
    "\(shardsDirectory(of: night))/\(index)"
  }

  package func recordFile(_ run: PlannedRun, of night: NightID) -> String {
    "\(recordsDirectory(of: night))/\(run.key).json"
  }

  func shardsDirectory(of night: NightID) -> String { "\(path)/shards/\(night)" }

  func planFile(of night: NightID) -> String { directory(of: night) + "/night.json" }

  func statusFile(of night: NightID) -> String { directory(of: night) + "/status.json" }

  var indexFile: String { path + "/index.sqlite" }

  private var marker: String { path + "/store.json" }

  private var latest: String { "\(path)/\(LatestLink.name)" }

  // MARK: - Writing

  /// The UTC date, followed by `-2`, `-3` and so on if that night exists.
  package func newNightID(at unixSeconds: Int) throws -> NightID {
    let day = CalendarDay.text(unixSeconds: unixSeconds)
    for number in 1...100_000 {
      guard let id = NightID(number == 1 ? day : "\(day)-\(number)") else { break }
      if !has(id) { return id }
    }
    throw CommandFailure.usage("\(path): no free ID for a night on \(day); choose one with --night")
  }

  /// Creates the night, or replaces its plan.
  package func save(_ plan: NightPlan) throws {
    try RunDirectory.makeDirectories(recordsDirectory(of: plan.id))
    try Paths.makeDirectory(runsDirectory(of: plan.id))
    try StoreFile.plan.write(plan.json, to: planFile(of: plan.id))
  }

  package func save(_ status: NightStatus, of night: NightID) throws {
    try StoreFile.status.write(status.json, to: statusFile(of: night))
  }

  package func save(_ record: RunRecord, of night: NightID) throws {
    // Tools that copy a store may drop empty directories.
    try Paths.makeDirectory(recordsDirectory(of: night))
    try StoreFile.record.write(record.json, to: recordFile(record.run, of: night))
  }

  /// Points `latest` to the night, atomically.
  package func setLatest(_ night: NightID) throws {
    try checkLatest()
    let temporary = path + "/.latest.new"
    if DirectoryEntry(temporary) == .link { unlink(temporary) }
    guard symlink("nights/\(night)", temporary) == 0, rename(temporary, latest) == 0 else {
      let code = errno
      throw StoreError.system(action: "create the link", path: latest, code: code)
    }
  }

  private func create() throws {
    for name in ["index.html", "index.sqlite", "assets", "nights"]
    where DirectoryEntry("\(path)/\(name)") != .missing {
      throw CommandFailure.usage(
        "\(path)/\(name) exists, and a new nightly store needs that name; move it away, or "
          + "choose another directory for the store")
    }
    try RunDirectory.makeDirectories(path)
    // No lock is held yet, so each creator has a temporary file of its own.
    let temporary = "\(marker).\(UInt64.random(in: 0...UInt64.max)).new"
    try SmallFile.replace(temporary, with: StoreFile.store.format.document([:]).bytes(pretty: true))
    guard rename(temporary, marker) == 0 else {
      let code = errno
      unlink(temporary)
      throw StoreError.system(action: "create", path: marker, code: code)
    }
  }

  private func checkLatest() throws {
    let entry = DirectoryEntry(latest)
    guard entry == .missing || entry == .link else {
      throw CommandFailure.usage(
        "\(latest) is not a symbolic link, and the store needs that name for its link to the "
          + "newest night; move it away, or choose another directory for the store")
    }
  }

  private static func normalized(_ path: String) throws -> String {
    guard !path.isEmpty else {
      throw CommandFailure.usage("the path of the store is empty; name a directory")
    }
    let names = Paths.absolute(path).fields(separatedBy: "/").filter { $0 != "." }
    return "/" + names.joined(separator: "/")
  }
}

extension NightStore {
  var bundlesDirectory: String { path + "/bundles" }

  /// The only bundle of a night that retention removes.
  func bundle(of night: NightID) -> String { "\(bundlesDirectory)/\(night).night.tar.gz" }
}
