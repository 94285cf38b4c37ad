import Testing

@testable import Nightly

@Suite struct StoredRunsTests {
  private let fixture: ScratchStore

  /// A night with one merged run, whose shard has a second one.
  init() throws {
    fixture = try ScratchStore()
    let id = try fixture.add(fixture.night(1))
    let shard = try NightStore(creating: fixture.store.shardDirectory(of: id, index: 1))
    try fixture.add(fixture.night(1, runs: 2), to: shard)
    try fixture.store.setLatest(id)
  }

  private func runs(at name: String) throws -> [String]? {
    let found = try StoredRuns(at: fixture.path(name))
    return found?.directories.map { String($0.trimmingPrefix(fixture.path(""))) }
  }

  @Test func aStoreListsEachRunOnceAndNoCanary() throws {
    let expected = [
      "nights/night-1/runs/losing-100", "shards/night-1/1/nights/night-1/runs/losing-101",
    ]
    #expect(try runs(at: "") == expected)
    #expect(try runs(at: "shards") == nil)
  }

  @Test(arguments: ["latest", "latest/runs", "nights/night-1/"])
  func aNightListsItsOwnRuns(name: String) throws {
    #expect(try runs(at: name) == ["nights/night-1/runs/losing-100"])
  }

  @Test func healingNeedsNoRecords() throws {
    try fixture.write("{", to: "nights/night-1/night.json")
    #expect(StoredRuns.allDirectories(inStore: fixture.store.path).count == 5)
  }
}
