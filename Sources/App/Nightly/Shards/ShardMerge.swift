import Program

/// Combines the stores of a night's shards into one store.
package enum ShardMerge {
  /// Merges the shards in or below `sources`, by default those in the store's own `shards`
  /// directory, and returns their nights, oldest first. The caller holds the store's lock.
  ///
  /// Everything is validated before the first write, and the sources are only read. Repeating a
  /// merge, or merging the shards one at a time in any order, gives the same night.
  package static func merge(
    _ sources: [String], into store: NightStore, night: NightID?
  ) throws -> [NightID] {
    let shards = try ShardSearch(target: store, night: night).shards(in: sources)
    guard !shards.isEmpty else {
      let place = sources.isEmpty ? store.path + "/shards" : sources.joined(separator: ", ")
      throw CommandFailure.usage(
        "found no shard of \(night.map { "night \($0)" } ?? "a night") in \(place); only nights "
          + "that ran with --shard or --slurm can be merged")
    }
    let byNight = Dictionary(grouping: shards) { $0.night.plan.id }
    let merges = try byNight.sorted { $0.key.description < $1.key.description }
      .map { try NightMerge($0, of: $1, into: store) }
    for merge in merges { try merge.write() }
    return try store.nightIDs().filter { byNight[$0] != nil }
  }
}
