import Evidence
import Program
import Hosts

/// One shard of one night, and the store that holds it.
struct ShardSource {
  var store: NightStore
  var night: Night
  var shard: Shard
}

/// Finds the shards that a merge reads. It changes nothing.
struct ShardSearch {
  /// How far below a named directory a store may be.
  private static let depth = 4

  let target: NightStore
  let night: NightID?

  /// The shards in or below `paths`, or those of the target's own shard directory.
  func shards(in paths: [String]) throws -> [ShardSource] {
    let own = night.map { target.shardsDirectory(of: $0) } ?? "\(target.path)/shards"
    let roots = paths.isEmpty ? [own] : paths
    var stores: Set<String> = []
    for root in roots {
      let found = storePaths(under: RunLinks.canonical(root), depth: Self.depth)
      guard !found.isEmpty else { throw noStore(in: root) }
      stores.formUnion(found)
    }
    var shards: [ShardSource] = []
    for path in stores.sorted() { shards += try unmerged(in: NightStore(existing: path)) }
    // Merging an older night again would bring back what retention has removed.
    let newest = shards.map(\.night.plan.started).max()
    var settled: Set<NightID> = []
    for id in Set(shards.map(\.night.plan.id)) where target.has(id) {
      let isNewest = shards.contains { $0.night.plan.id == id && $0.night.plan.started == newest }
      if !isNewest, try target.night(id).status.phase == .ended { settled.insert(id) }
    }
    return shards.filter { !settled.contains($0.night.plan.id) }
  }

  private func storePaths(under path: String, depth: Int) -> [String] {
    if NightStore.isStore(path) { return path == RunLinks.canonical(target.path) ? [] : [path] }
    guard depth > 0 else { return [] }
    return LocalHost().directoryEntries(path).map { "\(path)/\($0)" }.filter(Paths.isDirectory)
      .flatMap { storePaths(under: RunLinks.canonical($0), depth: depth - 1) }
  }

  private func noStore(in path: String) -> CommandFailure {
    let problem: String
    if !Paths.isDirectory(path) {
      problem = "it is not a directory"
    } else if NightStore.isStore(path) {
      problem = "it is the store to merge into"
    } else {
      problem = "it is not a store and contains none"
    }
    return CommandFailure.usage(
      "cannot merge \(path): \(problem); name the stores that stoat nightly --shard wrote")
  }

  /// The requested night; by default the newest one, and older ones that the target lacks. A store
  /// that was restored from the target also has the target's nights, which are not shards.
  private func unmerged(in store: NightStore) throws -> [ShardSource] {
    let all = try store.nightIDs()
    let wanted = all.filter { id in
      if let night { return id == night }
      return id == all.last || !target.has(id)
    }
    var shards: [ShardSource] = []
    for id in wanted {
      let stored = try store.night(id)
      guard let shard = stored.status.shard else { continue }
      guard !store.isLocked else {
        throw CommandFailure(
          StoreLock.inUse,
          "shard \(shard) is still running in \(store.path); merge it after it has stopped")
      }
      shards.append(ShardSource(store: store, night: stored, shard: shard))
    }
    return shards
  }
}
