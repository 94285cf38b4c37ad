import Glibc
import Healing
import Judging
import Program
import Store

/// Applies a store's retention. It removes only directories that the store's records name, merged
/// shard stores, and the bundles of `stoat bundle --in-store`. It follows no symbolic link.
enum Pruning {
  /// What was removed.
  struct Outcome {
    /// The nights that lost a run or cluster directory.
    var nights: Set<NightID> = []
    /// The directories that could not be removed.
    var remaining: [String] = []
  }

  /// `nights` are all of the store, oldest first. Unfinished and damaged nights stay as they are.
  static func prune(
    _ nights: [Night], except damaged: Set<NightID>, by retention: Retention, in store: NightStore,
    findings: [TrackedFinding]
  ) -> Outcome {
    var outcome = Outcome()
    let ended = nights.dropLast(max(1, retention.bundles ?? retention.nights ?? .max))
    removeBundles(
      of: ended.map(\.plan.id).filter { !damaged.contains($0) }, in: store, outcome: &outcome)
    guard let kept = retention.nights else { return outcome }
    let evidence = OpenEvidence(findings)
    for night in nights.dropLast(max(1, kept))
    where night.status.phase == .ended && !damaged.contains(night.plan.id) {
      removeRuns(of: night, in: store, keeping: evidence, outcome: &outcome)
      removeShards(of: night, in: store, outcome: &outcome)
    }
    return outcome
  }

  private static func removeBundles(
    of nights: [NightID], in store: NightStore, outcome: inout Outcome
  ) {
    guard DirectoryEntry(store.bundlesDirectory) == .directory else { return }
    for path in nights.map(store.bundle) where Paths.isFile(path) && DirectoryEntry(path) != .link {
      if unlink(path) != 0 { outcome.remaining.append(path) }
    }
  }

  private static func removeRuns(
    of night: Night, in store: NightStore, keeping evidence: OpenEvidence, outcome: inout Outcome
  ) {
    let id = night.plan.id
    let runs = store.runsDirectory(of: id)
    guard areDirectories([store.path + "/nights", store.directory(of: id), runs]),
      let present = Paths.readableEntries(of: runs), !present.isEmpty
    else { return }
    var named: Set<String> = []
    var kept: Set<String> = []
    for record in night.records {
      let names = [record.directory, record.clusterDirectory].compactMap { $0 }
      named.formUnion(names)
      if record.state == .started || evidence.includes(record, of: id) { kept.formUnion(names) }
    }
    for name in present where named.contains(name) && !kept.contains(name) {
      let path = "\(runs)/\(name)"
      guard DirectoryEntry(path) == .directory, !Healer.hasUnrestoredCluster(in: path) else {
        continue
      }
      outcome.nights.insert(id)
      if !DirectoryEntry.remove(path) { outcome.remaining.append(path) }
    }
    let link = "\(runs)/\(LatestLink.name)"
    if DirectoryEntry(link) == .link, access(link, F_OK) != 0 { unlink(link) }
  }

  private static func removeShards(of night: Night, in store: NightStore, outcome: inout Outcome) {
    let directory = store.shardsDirectory(of: night.plan.id)
    guard areDirectories([store.path + "/shards", directory]) else { return }
    for name in Paths.readableEntries(of: directory) ?? [] where Int(name) != nil {
      let path = "\(directory)/\(name)"
      guard DirectoryEntry(path) == .directory, isMerged(path, into: night) else { continue }
      if !DirectoryEntry.remove(path) { outcome.remaining.append(path) }
    }
    // Fails unless it is empty.
    rmdir(directory)
  }

  /// Whether `path` is an idle store of this night only, with nothing to heal and no finished run
  /// that the night lacks.
  private static func isMerged(_ path: String, into night: Night) -> Bool {
    guard let shard = try? NightStore(existing: path), !shard.isLocked,
      let ids = try? shard.nightIDs(), ids == [night.plan.id],
      let part = try? shard.night(night.plan.id), part.plan.digest == night.plan.digest
    else { return false }
    let finished = Set(night.records.filter { $0.state == .finished }.map { $0.run.key })
    return part.records.allSatisfy { $0.state == .failed || finished.contains($0.run.key) }
      && part.status.phase == .ended
  }

  private static func areDirectories(_ paths: [String]) -> Bool {
    paths.allSatisfy { DirectoryEntry($0) == .directory }
  }
}

/// The runs that show an open finding: all of them, or for an accepted finding those it lists.
private struct OpenEvidence {
  private var listed: [NightID: Set<String>] = [:]
  private var signatures: [CellID: Set<FindingSignature>] = [:]

  init(_ findings: [TrackedFinding]) {
    for finding in findings where finding.isOpen {
      for sighting in finding.sightings {
        listed[sighting.night, default: []].insert(sighting.record.run.key)
      }
      if finding.acceptance == nil {
        signatures[finding.cell.id, default: []].insert(finding.signature)
      }
    }
  }

  func includes(_ record: RunRecord, of night: NightID) -> Bool {
    if listed[night]?.contains(record.run.key) == true { return true }
    guard let wanted = signatures[record.run.cell], let outcome = record.outcome else {
      return false
    }
    return outcome.findings.contains { wanted.contains($0.signature) }
  }
}
