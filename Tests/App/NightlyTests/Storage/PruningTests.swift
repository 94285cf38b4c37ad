import Glibc
import Hosts
import Judging
import TestSupport
import Testing

@testable import Nightly

@Suite struct PruningTests {
  private let bed: ScratchStore

  init() throws {
    bed = try ScratchStore()
  }

  /// Adds a last night, and keeps only that by default. Returns the nights that lost a directory.
  private func prune(
    keeping kept: Int? = 1, accepting accepted: [AcceptedFinding] = []
  ) throws -> Set<NightID> {
    var last = bed.night(9)
    last.plan.accepted = accepted
    try bed.add(last)
    let open = try NightPublisher.openFindings(in: bed.store)
    let index = try NightIndex(bed.store)
    var nights: [Night] = []
    try index.forEachNight { nights.append($0) }
    let outcome = Pruning.prune(
      nights, except: Set(index.damage.keys), by: Retention(nights: kept), in: bed.store,
      findings: open)
    return outcome.nights
  }

  @Test func onlyRecordedDirectoriesOfOldNightsAreRemoved() throws {
    var night = bed.night(1, runs: 2)
    night.records[1].clusterDirectory = "cluster"
    let id = try bed.add(night)
    try LocalHost().makeDirectory(bed.path("nights/night-1/runs/mine"))
    #expect(symlink("losing-100", bed.path("nights/night-1/runs/latest")) == 0)
    #expect(try prune(keeping: nil).isEmpty)
    #expect(try prune() == [id])
    #expect(bed.names(in: "nights/night-1/runs") == ["mine"])
    #expect(bed.names(in: "nights/night-9/runs").count == 2)
    #expect(try bed.store.night(id) == night)
  }

  @Test(arguments: [false, true])
  func theEvidenceOfAnOpenFindingStays(isAccepted: Bool) throws {
    var night = bed.night(1, runs: 12, findings: [sampleLoss])
    night.records[0].clusterDirectory = "cluster"
    night.records[12].clusterDirectory = "cluster"
    try bed.add(night)
    var entry = AcceptedFinding(reason: "known")
    entry.guarantee = sampleLoss.signature.guarantee
    _ = try prune(accepting: isAccepted ? [entry] : [])
    let seeds: Range<Int> = isAccepted ? 102..<112 : 100..<112
    let expected: [String] = ["cluster"] + seeds.map { "losing-\($0)" }
    #expect(bed.names(in: "nights/night-1/runs") == expected)
  }

  @Test(arguments: [(Int?.none, Int?.none, 3), (1, nil, 1), (1, 2, 2), (1, .max, 3), (nil, 1, 1)])
  func onlyTheStoresOwnBundlesAreBounded(nights: Int?, bundles: Int?, kept: Int) throws {
    let all = (1...3).map { bed.night($0) }
    try LocalHost().makeDirectory(bed.store.bundlesDirectory)
    for night in all {
      try bed.add(night)
      try bed.write("", to: "bundles/\(night.plan.id).night.tar.gz")
    }
    try bed.write("", to: "bundles/night-1.tar.gz")
    var retention = Retention(nights: nights)
    retention.bundles = bundles
    _ = Pruning.prune(all, except: [], by: retention, in: bed.store, findings: [])
    let expected = all.suffix(kept).map { "\($0.plan.id).night.tar.gz" } + ["night-1.tar.gz"]
    #expect(bed.names(in: "bundles").sorted() == expected.sorted())
  }

  @Test func unfinishedAndDamagedNightsStay() throws {
    for (number, phase) in [(1, NightStatus.Phase.running), (2, .interrupted), (3, .ended)] {
      var night = bed.night(number)
      night.status.phase = phase
      try bed.add(night)
    }
    try bed.write("{", to: "nights/night-3/records/losing-300.json")
    #expect(try prune().isEmpty)
  }

  @Test(arguments: ["runs", "runs/losing-100", "runs/losing-100/nodes"])
  func linksAreNotFollowed(link: String) throws {
    try bed.add(bed.night(1))
    let outside = bed.scratch.file("outside")
    try LocalHost().makeDirectory(outside + "/losing-100")
    let file = try bed.scratch.write("outside/losing-100/data", "kept")
    let path = bed.path("nights/night-1/" + link)
    LocalHost().remove(path)
    #expect(symlink(outside, path) == 0)
    _ = try prune()
    #expect(LocalHost().readText(file) == "kept")
  }

  @Test func onlyMergedShardsAreRemoved() throws {
    let id = try bed.add(bed.night(1))
    // The second shard has a run that the night lacks.
    for index in 1...2 {
      let shard = try NightStore(creating: bed.store.shardDirectory(of: id, index: index))
      try bed.add(bed.night(1, runs: index), to: shard)
    }
    try LocalHost().makeDirectory(bed.store.shardDirectory(of: id, index: 3))
    _ = try prune()
    #expect(bed.names(in: "shards/night-1") == ["2", "3"])
  }
}
