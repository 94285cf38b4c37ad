import Judging
import Healing
import Program
import Glibc
import Hosts
import Store

/// The run and cluster directories of a night whose store is locked by this process.
struct NightDirectories: Sendable {
  let path: String

  /// Heals what has no results: clusters and unfinished runs. A cluster loses its databases, and a
  /// directory that is not in `keeping` is removed, unless its undo journal is still needed. With
  /// nil, all are kept. Returns what could not be undone.
  /// A running night cleans its hosts when it takes their locks, so only `onHosts` reaches them.
  func sweep(keeping: Set<String>?, onHosts: Bool = false) async -> [String] {
    var left: [String] = []
    for name in Paths.readableEntries(of: path) ?? [] where Self.isOwn(name) {
      if Paths.isFile(directory(name).results) { continue }
      left += await heal(name, removing: keeping?.contains(name) == false, onHosts: onHosts)
    }
    return left
  }

  /// Heals and removes the directory of an attempt that does not count.
  func discard(_ name: String?) async -> [String] {
    guard let name, Self.isOwn(name) else { return [] }
    dropResults(of: name)
    return await heal(name, removing: true)
  }

  /// Makes a directory one of an unfinished run.
  func dropResults(of name: String) { unlink(directory(name).results) }

  func directory(_ name: String) -> RunDirectory { RunDirectory(existing: "\(path)/\(name)") }

  private func heal(_ name: String, removing: Bool, onHosts: Bool = false) async -> [String] {
    let directory = directory(name)
    var left = await AbandonedRun.heal(directory.path, onHosts: onHosts)
    // The clusters of a rehearsal have directories of their own inside it.
    for inner in Paths.readableEntries(of: directory.path) ?? [] where Self.isOwn(inner) {
      left += await AbandonedRun.heal("\(directory.path)/\(inner)")
    }
    guard left.isEmpty else { return left.map { "\(name): \($0)" } }
    if removing {
      LocalHost().remove(directory.path)
    } else if !Paths.isFile(directory.spec) {
      for node in Paths.readableEntries(of: directory.path + "/nodes") ?? [] {
        LocalHost().remove("\(directory.path)/nodes/\(node)/data")
      }
    }
    return []
  }

  /// Whether `RunDirectory.create` makes such names.
  private static func isOwn(_ name: String) -> Bool {
    name.wholeMatch(of: #/\d{4}-\d\d-\d\d-\d{6}-[A-Za-z0-9._-]+-\d+/#) != nil
  }
}

extension Sequence<RunRecord> {
  /// The names of the run and cluster directories that the records refer to.
  var directoryNames: Set<String> {
    Set(compactMap(\.directory)).union(compactMap(\.clusterDirectory))
  }
}

extension RunDirectory {
  /// Nil if results.json is missing or unreadable.
  var readableResults: CompareResult? {
    try? ResultsFile.read(String(decoding: SmallFile.read(results), as: UTF8.self))
  }
}
