import Harness
import Evidence
import Program
import RunFiles
import Judging
import Store

/// Cleans up after a night whose process was killed. The caller holds the store's lock.
package enum NightRecovery {
  /// Stops the night's leftover processes, restores its links and marks it as interrupted. Returns
  /// what could not be undone.
  package static func recover(_ night: NightID, in store: NightStore) async throws -> [String] {
    DiskSpace.release(in: store.directory(of: night))
    let left = await NightDirectories(path: store.runsDirectory(of: night)).sweep(
      keeping: nil, onHosts: true)
    try markInterrupted(night, in: store)
    return left
  }

  static func markInterrupted(_ night: NightID, in store: NightStore) throws {
    var status = try store.night(night).status
    guard status.phase == .running else { return }
    status.phase = .interrupted
    status.reason = NightLedger.interruption
    status.remaining = nil
    try store.save(status, of: night)
  }

  /// Finishes the records of runs that have their results, and removes the directories of
  /// interrupted attempts, including those that no record names yet.
  static func prepare(
    _ night: NightID, in store: NightStore, cells: [CellID: RunnableCell]
  ) async throws -> [String] {
    DiskSpace.release(in: store.directory(of: night))
    let directories = NightDirectories(path: store.runsDirectory(of: night))
    var records: [RunRecord]
    do {
      records = try store.night(night).records
      for index in records.indices where records[index].state == .started {
        records[index] = try settled(records[index], cells: cells, in: directories)
        try store.save(records[index], of: night)
      }
    } catch {
      _ = await directories.sweep(keeping: nil)
      throw error
    }
    return await directories.sweep(keeping: records.directoryNames)
  }

  /// The record of an interrupted run: finished if its results are intact, else without directory.
  private static func settled(
    _ record: RunRecord, cells: [CellID: RunnableCell], in directories: NightDirectories
  ) throws -> RunRecord {
    guard let name = record.directory else { return record }
    var record = record
    guard let result = try? StoredResults.read(in: directories.directory(name)),
      let job = try? cells[record.run.cell]?.job(record.run.seed),
      let judged = try? JudgedRun(result, of: job),
      result.hostFailure == nil || result.verdict == .invalid
    else {
      directories.dropResults(of: name)
      record.directory = nil
      return record
    }
    // The reports and the manifest are written after results.json.
    if let trouble = ResultFiles.write(result) {
      throw CommandFailure(ExitStatus.failure, "cannot complete the run \(name): \(trouble)")
    }
    record.finish(judged, duration: result.run.identity.duration)
    return record
  }

}

extension RunRecord {
  mutating func finish(_ judged: JudgedRun, duration: Duration) {
    state = .finished
    outcome = judged.outcome
    clusterDirectory = judged.clusterDirectory
    self.duration = duration
  }
}
