import Program
import CanonicalJSON
import Environment
import Glibc
import Hosts
import Store

extension NightStore {
  /// What could be read of a night.
  struct Salvage {
    /// Without its unreadable records; nil if the plan or the status is unreadable.
    var night: Night?
    /// One for each unreadable file.
    var failures: [CommandFailure] = []
  }

  /// Whether the night has a plan. A directory without one is what a killed process left.
  package func has(_ night: NightID) -> Bool { Paths.isFile(planFile(of: night)) }

  /// Oldest first. A night whose start time is unreadable counts as the oldest.
  package func nightIDs() throws -> [NightID] {
    let directory = path + "/nights"
    if DirectoryEntry(directory) == .missing { return [] }
    guard let names = Paths.readableEntries(of: directory) else {
      throw StoreError.system(action: "list", path: directory, code: errno)
    }
    var nights: [(started: Int, id: NightID)] = []
    for name in names {
      if let id = NightID(name), has(id) { nights.append((startTime(of: id), id)) }
    }
    nights.sort { ($0.started, $0.id.description) < ($1.started, $1.id.description) }
    return nights.map { $0.id }
  }

  /// Throws for the first of the night's files that is unreadable.
  package func night(_ id: NightID) throws -> Night {
    let found = salvage(id)
    if has(id), let failure = found.failures.first { throw failure }
    guard let night = found.night else {
      throw CommandFailure.usage("\(path) has no night \(id); its nights are in \(path)/nights")
    }
    return night
  }

  func salvage(_ id: NightID) -> Salvage {
    var night: Night
    do {
      night = try Night(plan: storedPlan(of: id), status: storedStatus(of: id))
    } catch {
      return Salvage(night: nil, failures: [CommandFailure(error)])
    }
    var failures: [CommandFailure] = []
    for run in night.plan.runs {
      do {
        if let record = try storedRecord(run, of: id) { night.records.append(record) }
      } catch {
        failures.append(CommandFailure(error))
      }
    }
    return Salvage(night: night, failures: failures)
  }

  /// Changes whenever a file of `night(_:)` does. It reads only metadata.
  func changeStamp(of night: NightID) -> UInt64 {
    let records = recordsDirectory(of: night)
    var files = [planFile(of: night), statusFile(of: night)]
    for name in Paths.readableEntries(of: records) ?? [] { files.append(records + "/" + name) }
    var stamp = FNV1a.start64
    var status = stat()
    for file in files where stat(file, &status) == 0 {
      let time = status.st_ctim
      let text = "\(status.st_ino) \(status.st_size) \(time.tv_sec) \(time.tv_nsec);"
      stamp = FNV1a.hash64(text.utf8, after: stamp)
    }
    return stamp
  }

  private func storedPlan(of id: NightID) throws -> NightPlan {
    try StoreFile.plan.read(planFile(of: id)) { (reader: JSONReader) throws -> NightPlan in
      let plan = try NightPlan(reader)
      if plan.id == id { return plan }
      let field = try reader.member("id")
      throw field.mismatch(expected: "\"\(id)\", the name of its directory")
    }
  }

  private func storedStatus(of id: NightID) throws -> NightStatus {
    let file = statusFile(of: id)
    if isAbsent(file) { return NightStatus() }
    return try StoreFile.status.read(file) { try NightStatus($0) }
  }

  func storedRecord(_ run: PlannedRun, of id: NightID) throws -> RunRecord? {
    let file = recordFile(run, of: id)
    if isAbsent(file) { return nil }
    return try StoreFile.record.read(file) { (reader: JSONReader) throws -> RunRecord in
      var record = try RunRecord(reader)
      guard record.run.cell == run.cell, record.run.seed == run.seed else {
        let field = try reader.member("run")
        throw field.mismatch(expected: "the cell and seed in the name of the file")
      }
      // The plan decides the purpose, which may differ in the shard that made the record.
      record.run = run
      return record
    }
  }

  /// False for a file that may exist but cannot be reached, so that reading it reports why.
  private func isAbsent(_ file: String) -> Bool { access(file, F_OK) != 0 && errno == ENOENT }

  /// Taken from the first lines of the plan if possible: parsing every plan of a store is slow.
  private func startTime(of id: NightID) -> Int {
    let head = LocalHost().readText(planFile(of: id), limit: 256) ?? ""
    for line in head.fields(separatedBy: "\n") {
      guard let rest = line.removingBytePrefix("  \"started\": "),
        let digits = rest.cut(atFirst: ",")?.before, let seconds = Int(digits)
      else { continue }
      return seconds
    }
    return (try? storedPlan(of: id))?.started ?? 0
  }
}
