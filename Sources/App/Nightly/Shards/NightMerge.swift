import Program
import Hosts

/// The merge of one night: validated by `init`, carried out by `write`.
struct NightMerge {
  private let target: NightStore
  private let sources: [ShardSource]
  /// The night as the target has it; nil before its first merge.
  private let existing: Night?
  private let ledger: ShardLedger
  private let plan: NightPlan

  init(_ id: NightID, of sources: [ShardSource], into target: NightStore) throws {
    let existing = try target.has(id) ? target.night(id) : nil
    var ledger = try ShardLedger(of: id, in: target)
    if let existing { try ledger.add(existing.status, from: target.path) }
    let digest = (existing ?? sources[0].night).plan.digest
    for source in sources {
      guard source.night.plan.digest == digest else {
        let other = existing == nil ? sources[0].store.path : target.path
        throw CommandFailure(
          ExitStatus.corrupt,
          "cannot merge night \(id): \(source.store.path) and \(other) ran different matrices; "
            + "run every shard with the same file, scenarios and broker versions")
      }
      try ledger.add(source.night.status, from: source.store.path)
    }
    var nights = sources.map(\.night)
    if let existing { nights.append(existing) }
    self.target = target
    self.sources = sources
    self.existing = existing
    self.ledger = ledger
    var plan = Self.union(of: nights)
    // An earlier merge may have added rounds that a shard had planned when it was interrupted.
    if plan.isOpenEnded, ledger.status.phase == .ended {
      plan.removeUnstartedRounds(given: nights.flatMap { $0.records })
    }
    self.plan = plan
  }

  /// Writes the plan, then each record after its directories, and the status last, so that the
  /// store is consistent wherever the process is killed.
  func write() throws {
    if plan != existing?.plan { try target.save(plan) }
    let staging = target.directory(of: plan.id) + "/.merging"
    LocalHost().remove(staging)
    var stored: [String: RunRecord] = [:]
    for record in existing?.records ?? [] { stored[record.run.key] = record }
    let all = sources.flatMap { source in
      source.night.records.map { (record: $0, source: source) }
    }
    let offers = Dictionary(grouping: all, by: \.record.run.key)
    for run in plan.runs {
      var best = stored[run.key]
      var origin: (record: RunRecord, source: ShardSource)?
      for offer in offers[run.key] ?? [] {
        let record = offer.record.renamed(for: offer.source.shard)
        if let best, best.isPreferred(to: record) { continue }
        best = record
        origin = offer
      }
      guard var record = best else { continue }
      if let origin { try copy(origin.record, of: origin.source, as: record, through: staging) }
      record.run = run
      if record != stored[run.key] { try target.save(record, of: plan.id) }
    }
    try ledger.save()
    // A night that has ended stays so, also if it was finished without its shards.
    var status = ledger.status
    if let old = existing?.status, old.phase == .ended, old.shard == nil, status.phase != .ended {
      status = old
    }
    if status != existing?.status { try target.save(status, of: plan.id) }
  }

  private func copy(
    _ record: RunRecord, of source: ShardSource, as merged: RunRecord, through staging: String
  ) throws {
    let names = [
      (record.clusterDirectory, merged.clusterDirectory), (record.directory, merged.directory),
    ]
    for case (let old?, let new?) in names {
      try DirectoryCopy.copy(
        source.store.runsDirectory(of: plan.id) + "/" + old,
        to: target.runsDirectory(of: plan.id) + "/" + new, through: staging)
    }
  }

  /// The runs of all plans, with the settings of the most recently updated night.
  private static func union(of nights: [Night]) -> NightPlan {
    var newest = nights[0]
    for night in nights where night.status.updated >= newest.status.updated { newest = night }
    var plan = newest.plan
    plan.started = nights.map(\.plan.started).min() ?? plan.started
    var positions: [CellID: Int] = [:]
    for (position, cell) in plan.cells.enumerated() { positions[cell.id] = position }
    func priority(_ run: PlannedRun) -> (Int, Int, Int, UInt64) {
      let purpose = PlannedRun.Purpose.allCases.firstIndex(of: run.purpose) ?? 0
      return (purpose, run.round, positions[run.cell] ?? 0, run.seed)
    }
    let all = Set(nights.flatMap(\.plan.runs)).sorted { priority($0) < priority($1) }
    var keys: Set<String> = []
    plan.runs = all.filter { keys.insert($0.key).inserted }
    return plan
  }
}

extension RunRecord {
  /// The record with directory names that no other shard uses. The directories of an interrupted
  /// run stay with its shard, which heals them when it resumes.
  fileprivate func renamed(for shard: Shard) -> RunRecord {
    func name(_ old: String?) -> String? {
      guard let old, state != .started else { return nil }
      return "\(old)-shard\(shard.index)"
    }
    var record = self
    record.directory = name(directory)
    record.clusterDirectory = name(clusterDirectory)
    return record
  }

  /// Orders two records of one run: finished before failed before started, one with findings
  /// before one without, then the later attempt, then the name that was merged fewer times.
  fileprivate func isPreferred(to other: RunRecord) -> Bool {
    if merit != other.merit { return merit > other.merit }
    return (directory ?? "") < (other.directory ?? "")
  }

  private var merit: (Int, Int, Int, Int) {
    let progress: Int =
      switch state {
      case .started: 0
      case .failed: 1
      case .finished: 2
      }
    return (progress, outcome?.findings.count ?? 0, started, errors.count)
  }
}
