import Hosts
import Store
import TestNeeds
import Testing

@testable import Nightly

@Suite struct NightIndexTests {
  enum Damage: CaseIterable, Sendable {
    case deleted, garbage, truncated, otherVersion, changedText, changedNumber, missingRow
  }

  private let bed: ScratchStore
  private let nights: [Night]

  init() throws {
    let bed = try ScratchStore()
    let nights = [bed.elaborateNight(1), bed.night(2, runs: 2)]
    for night in nights { try bed.add(night) }
    self.bed = bed
    self.nights = nights
  }

  private func all(in index: NightIndex) throws -> [Night] {
    var found: [Night] = []
    try index.forEachNight { found.append($0) }
    return found
  }

  private func execute(_ sql: StaticString) throws {
    try SQLiteDatabase(path: bed.store.indexFile).execute(sql)
  }

  /// The database itself has the nights, so that reading does not fall back to the files.
  private func expectIndexed() throws {
    let tables = try IndexTables(path: bed.store.indexFile)
    for night in nights { #expect(try tables.night(night.plan.id) == night) }
  }

  @Test func rowsHoldEveryField() throws {
    #expect(try all(in: NightIndex(bed.store)) == nights)
    try expectIndexed()
  }

  @Test func onlyChangedNightsAreReadAgain() throws {
    #expect(try NightIndex(bed.store).reread.count == 2)
    let index = try NightIndex(bed.store)
    #expect(index.reread.isEmpty)

    var second = nights[1]
    second.records[1].errors = ["retried"]
    try bed.store.save(second.records[1], of: second.plan.id)
    try index.refresh()
    #expect(index.reread == [second.plan.id])
    #expect(try all(in: index) == [nights[0], second])

    LocalHost().remove(bed.path("nights/night-1"))
    try index.refresh()
    #expect(index.reread.isEmpty)
    #expect(try all(in: index) == [second])
  }

  @Test(.needs(.time), arguments: Damage.allCases)
  func aDamagedIndexLosesNothingAndIsRepaired(damage: Damage) throws {
    _ = try NightIndex(bed.store)
    let file = bed.store.indexFile
    switch damage {
    case .deleted: LocalHost().remove(file)
    case .garbage: try bed.write(String(repeating: "garbage", count: 999), to: "index.sqlite")
    case .truncated: try OpenFile.appending(file).truncate(to: 5000)
    case .otherVersion: try execute("PRAGMA user_version = 1")
    case .changedText: try execute("UPDATE runs SET verdict = 'valid' WHERE verdict = 'invalid'")
    case .changedNumber: try execute("UPDATE figures SET lost = 0")
    case .missingRow: try execute("DELETE FROM runs WHERE position = 1")
    }
    #expect(try all(in: NightIndex(bed.store)) == nights)
    try expectIndexed()
  }

  @Test func withoutADatabaseTheFilesAreRead() throws {
    try LocalHost().makeDirectory(bed.store.indexFile)
    #expect(try all(in: NightIndex(bed.store)) == nights)
  }
}
