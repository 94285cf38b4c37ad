import Program
import Hosts
import Nightly
import Store
import TestNeeds
import TestSupport
import Testing

@Suite struct ShardMergeTests {
  private let scratch: ScratchDirectory
  private let whole: Night
  private let host = LocalHost()
  private var id: NightID { whole.plan.id }

  init() throws {
    scratch = try ScratchDirectory()
    let cells = ["a", "b", "c"].map { sampleCell($0) }
    whole = sampleNight(2, cells: cells, records: cells.map { sampleRecord($0, seed: 1) })
  }

  private func store(_ name: String) throws -> NightStore {
    try NightStore(creating: scratch.file(name))
  }

  private func write(_ night: Night, to store: NightStore) throws {
    try store.save(night.plan)
    try store.save(night.status, of: night.plan.id)
    for record in night.records {
      try store.save(record, of: night.plan.id)
      for case let name? in [record.directory, record.clusterDirectory] {
        let directory = store.runsDirectory(of: night.plan.id) + "/" + name
        try host.makeDirectory(directory + "/logs")
        try host.write(record.run.key, to: directory + "/logs/node.log")
        try host.write("undo", to: directory + "/undo.jsonl")
      }
    }
  }

  /// Writes shard `index` of 3 and returns its path. All shards use the same directory names.
  private func shard(
    _ index: Int, at name: String? = nil, change: (inout Night) -> Void = { _ in }
  ) throws -> String {
    let shard = Shard(index: index, count: 3)
    var night = whole
    night.status.shard = shard
    night.records = whole.records.filter { shard.owns($0.run, in: whole.plan) }
    for place in night.records.indices where night.records[place].run.purpose == .fresh {
      night.records[place].directory = "run"
      night.records[place].clusterDirectory = "cluster"
    }
    change(&night)
    let own = try store(name ?? "artifacts/shard-\(index)/store")
    try write(night, to: own)
    return own.path
  }

  @discardableResult
  private func merge(_ sources: [String], into target: NightStore) throws -> Night {
    #expect(try ShardMerge.merge(sources, into: target, night: nil) == [id])
    return try target.night(id)
  }

  private func expectRefusal(_ sources: [String], status: Int32) throws {
    let target = try store("target")
    let failure = #expect(throws: CommandFailure.self) {
      try ShardMerge.merge(sources, into: target, night: nil)
    }
    #expect(failure?.status == status)
    #expect(try target.nightIDs().isEmpty)
  }

  @Test(.needs(.time), arguments: [[1, 2, 3], [3, 1, 2], [2, 2, 3, 1, 3]])
  func orderAndRepetitionDoNotMatter(order: [Int]) throws {
    let paths = try (1...3).map { try shard($0) }
    let before = try NightStore(existing: paths[0]).night(id)
    let together = try merge([scratch.file("artifacts")], into: store("together"))
    let target = try store("target")
    for index in order { try merge([paths[index - 1]], into: target) }
    #expect(try target.night(id) == together)
    #expect(together.status.phase == .ended && together.status.shard == nil)
    #expect(together.records.map(\.run) == whole.plan.runs)
    #expect(host.directoryEntries(target.runsDirectory(of: id)).count == 7)
    for record in together.records {
      for case let name? in [record.directory, record.clusterDirectory] {
        let log = "\(target.runsDirectory(of: id))/\(name)/logs/node.log"
        #expect(host.readText(log) == record.run.key)
      }
    }
    #expect(try NightStore(existing: paths[0]).night(id) == before)
  }

  @Test func aMissingOrInterruptedShardIsNamedUntilItIsMerged() throws {
    let target = try store("target")
    let interrupted = try shard(2, at: "interrupted") { night in
      night.status.phase = .interrupted
      night.records[0].state = .started
      night.records[0].outcome = nil
    }
    let partial = try merge([shard(1), interrupted], into: target)
    #expect(partial.status.phase == .interrupted)
    #expect(partial.status.reason == "shard 2/3 was interrupted; shard 3/3 is missing")
    #expect(partial.records.last?.directory == nil)
    let complete = try merge([shard(2), shard(3)], into: target)
    #expect(complete.status.phase == .ended && complete.status.reason.isEmpty)
    #expect(complete.records.map(\.state) == [.finished, .finished, .finished, .finished])
    #expect(try merge([interrupted], into: target) == complete)
  }

  @Test func theRunsOfAllPlansAreKept() throws {
    let retest = PlannedRun(cell: whole.plan.cells[0].id, seed: 9, purpose: .retest)
    let later = PlannedRun(cell: whole.plan.cells[1].id, seed: 2, purpose: .fresh, round: 1)
    let first = try shard(1) { $0.plan.runs.insert(retest, at: 1) }
    let second = try shard(2) { $0.plan.runs.append(later) }
    var expected = whole.plan.runs + [later]
    expected.insert(retest, at: 1)
    #expect(try merge([second, first], into: store("target")).plan.runs == expected)
  }

  @Test func roundsThatAnInterruptedShardOnlyPlannedAreDropped() throws {
    let later = PlannedRun(cell: whole.plan.cells[0].id, seed: 2, purpose: .fresh, round: 1)
    let interrupted = try shard(1, at: "interrupted") { night in
      night.plan.isOpenEnded = true
      night.plan.runs.append(later)
      night.status.phase = .interrupted
    }
    let target = try store("target")
    #expect(try merge([interrupted], into: target).plan.runs.last == later)
    let ended = try (1...3).map { index in try shard(index) { $0.plan.isOpenEnded = true } }
    #expect(try merge(ended, into: target).plan.runs == whole.plan.runs)
  }

  @Test func aKilledMergeIsCompleted() throws {
    let paths = try (1...3).map { try shard($0) }
    let target = try store("target")
    try target.save(whole.plan)
    try host.makeDirectory(target.directory(of: id) + "/.merging/logs")
    #expect(try merge(paths, into: target) == merge(paths, into: store("other")))
    #expect(!host.isDirectory(target.directory(of: id) + "/.merging"))
  }

  @Test func theUndoJournalIsNotShared() throws {
    let source = try NightStore(existing: shard(2))
    let target = try store("target")
    try merge([source.path], into: target)
    let copy = target.runsDirectory(of: id) + "/run-shard2/undo.jsonl"
    #expect(host.readText(copy) == "undo")
    try OpenFile.appending(copy).truncate(to: 0)
    #expect(host.readText(source.runsDirectory(of: id) + "/run/undo.jsonl") == "undo")
  }

  @Test(arguments: [nil, Shard(index: 1, count: 3)])
  func olderNightsOfARestoredStoreAreIgnored(oldShard: Shard?) throws {
    let target = try store("target")
    var old = sampleNight(1, cells: whole.plan.cells, records: [])
    try write(old, to: target)
    let path = try shard(1)
    old.plan.digest = "other"
    old.status.shard = oldShard
    try write(old, to: NightStore(existing: path))
    try merge([path], into: target)
    #expect(try target.night(old.plan.id).plan.digest == whole.plan.digest)
  }

  @Test func theStoresOwnShardsAreTheDefault() throws {
    let target = try store("target")
    for index in 1...3 { _ = try shard(index, at: "target/shards/\(id)/\(index)") }
    #expect(try merge([], into: target).records.count == 4)
  }

  @Test func badSourcesChangeNothing() throws {
    let good = try shard(1)
    let otherMatrix = try shard(2) { $0.plan.digest = "other" }
    try expectRefusal([good, otherMatrix], status: ExitStatus.corrupt)
    let otherCount = try shard(3) { $0.status.shard = Shard(index: 3, count: 4) }
    try expectRefusal([good, otherCount], status: ExitStatus.corrupt)
    try host.makeDirectory(scratch.file("empty"))
    for name in ["empty", "absent", "target"] {
      try expectRefusal([good, scratch.file(name)], status: ExitStatus.usage)
    }
    let unsharded = try shard(1, at: "unsharded") { $0.status.shard = nil }
    try expectRefusal([unsharded], status: ExitStatus.usage)
    let lock = try NightStore(existing: good).lock()
    defer { lock.release() }
    try expectRefusal([good], status: StoreLock.inUse)
  }
}
