import CanonicalJSON
import Evidence
import Program
import Environment
import Store

/// The run directories in a store, for commands that otherwise take a directory of runs.
package struct StoredRuns {
  /// One for each planned run that has a directory, without the canaries.
  package private(set) var directories: [String] = []
  /// The other entries of a store's directory, which may be the runs of other commands.
  package private(set) var otherEntries: [String] = []
  /// The errors of the files that could not be read.
  package private(set) var problems: [String] = []
  private var seen: Set<String> = []

  /// Nil unless `path` is a store, the directory of one of its nights, or that night's `runs`.
  package init?(at path: String) throws {
    if NightStore.isStore(path), Paths.isDirectory(path + "/nights") {
      let store = try NightStore(existing: path)
      let shards = Self.shardPaths(inStore: store.path).filter(NightStore.isStore)
      for source in try [store] + shards.map(NightStore.init(existing:)) {
        for night in try source.nightIDs() { add(night, of: source) }
      }
      let own = ["nights", "shards", "assets", LatestLink.name]
      let names = (Paths.readableEntries(of: path) ?? []).filter { !own.contains($0) }
      otherEntries = names.map { "\(store.path)/\($0)" }
      return
    }
    var names = RunLinks.canonical(path).fields(separatedBy: "/")
    if names.last == "runs", Paths.isFile(path + "/../night.json") { names.removeLast() }
    let root = "/" + names.dropLast(2).joined(separator: "/")
    guard names.dropLast().last == "nights", NightStore.isStore(root),
      let night = names.last.flatMap({ NightID($0) })
    else { return nil }
    add(night, of: try NightStore(existing: root))
  }

  /// Everything in the `runs` directories of a store and its shards, whether or not a record names
  /// it: also canaries, earlier attempts and shared clusters. It reads no stored file, so that a
  /// damaged store can be healed.
  package static func allDirectories(inStore path: String) -> [String] {
    let roots = [path] + shardPaths(inStore: path)
    return roots.flatMap { children(of: $0 + "/nights") }.flatMap { children(of: $0 + "/runs") }
  }

  /// The relative paths of the runs with results in the unpacked bundle of a night or an
  /// assessment, without the canary; nil for another bundle.
  package static func paths(inBundle path: String) throws -> [String]? {
    var paths = AssessmentFiles(at: path)?.collection.names
    if RunBundle.isNight(RunDirectory(existing: path)) {
      let records = try children(of: path + "/records").filter { $0.hasSuffix(".json") }.map {
        file in
        try StoreFile.record.read(file) { try RunRecord($0) }
      }
      paths = records.filter { $0.run.purpose != .canary }.compactMap(\.directory).map {
        "runs/" + $0
      }
    }
    return paths?.filter { Paths.isFile(RunDirectory(existing: "\(path)/\($0)").results) }.sorted()
  }

  /// A merged run is listed once, because the store comes before its shards.
  private mutating func add(_ id: NightID, of store: NightStore) {
    let found = store.salvage(id)
    problems += found.failures.map(\.message)
    for record in found.night?.records ?? [] where record.run.purpose != .canary {
      guard let name = record.directory else { continue }
      let path = store.runsDirectory(of: id) + "/" + name
      guard seen.insert("\(id)/\(record.run.key)").inserted else { continue }
      // Retention may have removed it.
      if Paths.isDirectory(path) { directories.append(path) }
    }
  }

  private static func shardPaths(inStore path: String) -> [String] {
    children(of: path + "/shards").flatMap { children(of: $0) }
  }

  private static func children(of path: String) -> [String] {
    let names = (Paths.readableEntries(of: path) ?? []).filter { $0 != LatestLink.name }
    return names.map { "\(path)/\($0)" }
  }
}
