import Capabilities
import Execution
import Planning
import Program
import Environment
import Glibc
import Harness
import Judging
import Store

/// Restores missing and corrupt records from run directories.
///
/// A directory belongs to a planned run if no record names it, it has the run's seed, and its
/// spec.json gives the ID of the run's cell. Of several such directories, the newest is used.
enum RecordRestoration {
  /// A run directory with results.
  private struct Candidate {
    var name: String
    var path: String
    var spec: RunSpec
    var result: CompareResult
  }

  /// A corrupt record is kept under another name. One of a later version is left alone.
  static func restore(_ id: NightID, in store: NightStore) throws {
    guard let night = store.salvage(id).night else { return }
    let recorded = Set(night.records.map { $0.run })
    var lost = night.plan.runs.filter { !recorded.contains($0) && isLost($0, of: id, in: store) }
    if lost.isEmpty { return }
    let runs = store.runsDirectory(of: id)
    let named = Set(night.records.compactMap { $0.directory })
    let names: [String] = Paths.readableEntries(of: runs) ?? []
    for name in names.reversed() where !named.contains(name) {
      guard let found = candidate(name, in: runs) else { continue }
      let matches = lost.filter { isRun($0, of: night.plan, in: found) }
      // A cell with `expect` has the same spec as one without.
      let explicit = matches.first { setting("expect", of: $0, in: night.plan) != nil }
      guard let run = explicit ?? matches.first else { continue }
      try setAside(store.recordFile(run, of: id))
      try store.save(record(of: run, from: found, isExplicit: explicit != nil), of: id)
      lost.removeAll { $0 == run }
    }
  }

  private static func isLost(_ run: PlannedRun, of night: NightID, in store: NightStore) -> Bool {
    do {
      return try store.storedRecord(run, of: night) == nil
    } catch {
      return CommandFailure(error).status == ExitStatus.corrupt
        && !StoreFile.record.isOfLaterVersion(store.recordFile(run, of: night))
    }
  }

  private static func candidate(_ name: String, in runs: String) -> Candidate? {
    let directory = RunDirectory(existing: "\(runs)/\(name)")
    guard DirectoryEntry(directory.path) == .directory,
      let result = directory.readableResults,
      let spec = try? RunSpec(in: directory), spec.plan.seed == result.run.identity.seed
    else { return nil }
    // A night does not count a run whose history could not be written.
    let warnings = result.run.warnings + (result.control?.warnings ?? [])
    if warnings.contains(where: { $0.kind == .historyWrite }) { return nil }
    return Candidate(name: name, path: directory.path, spec: spec, result: result)
  }

  private static func isRun(_ run: PlannedRun, of plan: NightPlan, in found: Candidate) -> Bool {
    let spec = found.spec
    guard spec.plan.seed == run.seed else { return false }
    if run.purpose == .canary {
      guard let canary = try? Canary.cell().job(run.seed).spec else { return false }
      return CellID(of: spec, settings: []) == CellID(of: canary, settings: [])
    }
    // The ID takes these paths from the settings, so it does not compare them with the spec's.
    if let home = setting("rabbitmq-home", of: run, in: plan) {
      guard isSamePlace(spec.system.home, as: home) else { return false }
    }
    if let target = setting("upgrade-to", of: run, in: plan) {
      guard isSamePlace(spec.system.upgradeTo, as: target) else { return false }
    }
    guard let cell = plan.cells.first(where: { $0.id == run.cell }) else { return false }
    let expectation: String? = found.result.expectation?.text
    var planned = spec
    // The simulator has no control run, so its spec does not say whether the cell asked for one.
    if spec.system.traits.isVirtual { planned.control = spec.plan }
    return [spec, planned].contains {
      CellID(of: $0, settings: cell.settings, expectation: expectation) == run.cell
    }
  }

  /// Whether a spec's absolute path, or version, ends with the names of the written one.
  private static func isSamePlace(_ stored: String?, as written: String) -> Bool {
    guard let stored else { return false }
    let names = written.fields(separatedBy: "/").filter { ![".", "..", "~"].contains($0) }
    return stored.fields(separatedBy: "/").reversed().starts(with: names.reversed())
  }

  private static func setting(_ name: String, of run: PlannedRun, in plan: NightPlan) -> String? {
    let cell = plan.cells.first { $0.id == run.cell }
    return cell?.settings.first { $0.name == name }?.value
  }

  private static func record(
    of run: PlannedRun, from found: Candidate, isExplicit: Bool
  ) -> RunRecord {
    let identity = found.result.run.identity
    let started = Int(identity.startedAtUnixNanoseconds / 1_000_000_000)
    var record = RunRecord(run: run, state: .finished, started: max(0, started))
    record.duration = identity.duration
    record.directory = found.name
    // A merge appends the same suffix to the names of a run's and its cluster's directory.
    let suffix = found.name.removingBytePrefix(identity.directory.lastPathName) ?? ""
    record.clusterDirectory = found.result.clusterDirectory.map { $0.lastPathName + suffix }
    record.outcome = RunOutcome(found.result, isExpectationExplicit: isExplicit)
      .explained(by: found.result, in: found.path)
    return record
  }

  private static func setAside(_ file: String) throws {
    if DirectoryEntry(file) == .missing { return }
    var kept = file + ".corrupt"
    while DirectoryEntry(kept) != .missing { kept += "~" }
    guard rename(file, kept) == 0 else {
      throw StoreError.system(action: "rename", path: file, code: errno)
    }
  }
}
