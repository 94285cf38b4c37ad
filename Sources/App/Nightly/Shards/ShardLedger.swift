import Program
import CanonicalJSON

/// The status of each shard that was merged into a night, kept as `shards/I.json` in the night's
/// directory. It lets a later merge of the missing shards complete the night.
struct ShardLedger {
  private let night: NightID
  private let directory: String
  /// By shard index.
  private var statuses: [Int: NightStatus] = [:]
  private var count = 0

  init(of night: NightID, in store: NightStore) throws {
    self.night = night
    directory = store.directory(of: night) + "/shards"
    for name in Paths.readableEntries(of: directory) ?? [] where name.hasSuffix(".json") {
      let path = "\(directory)/\(name)"
      let stored = try StoreFile.status.read(path) { try NightStatus($0) }
      try add(stored, from: path)
    }
  }

  /// Keeps the status that has come furthest for each shard. Ignores one that is not a shard's.
  mutating func add(_ status: NightStatus, from path: String) throws {
    guard let shard = status.shard else { return }
    guard count == 0 || count == shard.count else {
      throw CommandFailure(
        ExitStatus.corrupt,
        "cannot merge night \(night): \(path) has shard \(shard), but the others are of \(count); "
          + "run every shard with the same N")
    }
    count = shard.count
    if let known = statuses[shard.index], known.progress >= status.progress { return }
    statuses[shard.index] = status
  }

  func save() throws {
    try Paths.makeDirectory(directory)
    for (index, status) in statuses.sorted(by: { $0.key < $1.key }) {
      try StoreFile.status.write(status.json, to: "\(directory)/\(index).json")
    }
  }

  /// The status of the whole night: ended only if every shard has.
  var status: NightStatus {
    var merged = NightStatus()
    merged.elapsed = statuses.values.map(\.elapsed).max() ?? .zero
    merged.updated = statuses.values.map(\.updated).max() ?? 0
    let gaps = (0..<count).compactMap { gap(of: Shard(index: $0 + 1, count: count)) }
    merged.phase = gaps.isEmpty ? .ended : .interrupted
    var reasons = gaps.isEmpty ? Set(statuses.values.map(\.reason)).sorted() : gaps
    reasons.removeAll { $0.isEmpty }
    if reasons.count > 5 { reasons = Array(reasons.prefix(4)) + ["and \(reasons.count - 4) more"] }
    merged.reason = reasons.joined(separator: "; ")
    return merged
  }

  private func gap(of shard: Shard) -> String? {
    guard let status = statuses[shard.index] else { return "shard \(shard) is missing" }
    if status.phase == .ended { return nil }
    // A submitted shard has a store before it starts.
    if status.updated == 0, status.phase == .running { return "shard \(shard) is missing" }
    return "shard \(shard) was interrupted" + (status.reason.isEmpty ? "" : " (\(status.reason))")
  }
}

extension NightStatus {
  fileprivate var progress: (Int, Int, Duration) { (phase == .ended ? 1 : 0, updated, elapsed) }
}
