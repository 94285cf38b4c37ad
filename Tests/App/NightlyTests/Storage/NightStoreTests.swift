import Program
import CanonicalJSON
import Glibc
import Hosts
import TestSupport
import Testing

@testable import Nightly

@Suite struct NightStoreTests {
  private let bed: ScratchStore
  private var store: NightStore { bed.store }

  init() throws {
    bed = try ScratchStore()
  }

  @Test func aNightIsReadBackFromAMovedStore() throws {
    let night = bed.elaborateNight(1)
    let id = try bed.add(night)
    try store.setLatest(id)
    let moved = bed.scratch.file("moved")
    #expect(rename(store.path, moved) == 0)
    #expect(try NightStore(existing: moved + "/").night(id) == night)
    #expect(Paths.isFile(moved + "/latest/night.json"))
  }

  @Test func nightsAreOrderedByStartThenByID() throws {
    for number in [10, 9, 2] { try bed.add(bed.night(number)) }
    var twin = bed.night(9).plan
    twin.id = try #require(NightID("a"))
    try store.save(twin)
    // Another program may have reformatted a plan.
    try bed.write(bed.night(10).plan.json.text(), to: "nights/night-10/night.json")
    let names = try store.nightIDs().map { $0.description }
    #expect(names == ["night-2", "a", "night-9", "night-10"])
  }

  @Test func whatAKillLeavesIsIgnoredAndReused() throws {
    var night = bed.night(1)
    try LocalHost().makeDirectory(bed.path("nights/2026-03-01/records"))
    try bed.write("{\"for", to: "nights/2026-03-01/night.json.new")
    try bed.write("{\"for", to: "nights/2026-03-01/records/losing-100.json.new")
    #expect(symlink("nowhere", bed.path(".latest.new")) == 0)
    #expect(try store.nightIDs().isEmpty)

    night.plan.id = try store.newNightID(at: night.plan.started)
    #expect(night.plan.id.description == "2026-03-01")
    try store.save(night.plan)
    #expect(try store.night(night.plan.id) == Night(plan: night.plan))
    try store.setLatest(bed.add(night))
    #expect(try store.night(night.plan.id) == night)
    #expect(try store.newNightID(at: night.plan.started).description == "2026-03-01-2")
  }

  @Test func anOldRunsDirectoryBecomesAStoreAndKeepsItsContents() throws {
    let old = bed.scratch.file("old")
    try LocalHost().makeDirectory(old + "/run-1")
    try bed.scratch.write("old/run-1/results.json", "kept")
    #expect(symlink("run-1", old + "/latest") == 0)
    #expect(bed.failure { _ = try NightStore(existing: old) }?.status == 64)
    let adopted = try NightStore(creating: old)
    try adopted.setLatest(bed.add(bed.night(1), to: adopted))
    #expect(LocalHost().readText(old + "/run-1/results.json") == "kept")
    #expect(LocalHost().directoryEntries(old) == ["latest", "nights", "run-1", "store.json"])
  }

  @Test(arguments: ["index.html", "index.sqlite", "latest/a", "assets/a", "nights/a", "store.json"])
  func aForeignFileIsRefusedAndKept(name: String) throws {
    let top = String(name.prefix { $0 != "/" })
    let other = bed.scratch.file("other")
    try LocalHost().makeDirectory(top == name ? other : "\(other)/\(top)")
    let file = try bed.scratch.write("other/" + name, "mine")
    let failure = bed.failure { _ = try NightStore(creating: other) }
    #expect(failure?.message.contains("\(other)/\(top)") == true)
    #expect(LocalHost().readText(file) == "mine")
    #expect(LocalHost().directoryEntries(other) == [top])
  }

  @Test(arguments: ["night.json", "status.json", "records/losing-100.json"], [false, true])
  func anUnreadableFileIsNamedAndNotOverwritten(name: String, isLater: Bool) throws {
    let night = bed.night(1)
    let id = try bed.add(night)
    let file = "nights/night-1/" + name
    let original = bed.text(file)
    let later = original.replacing("\"version\": 1", with: "\"version\": 2")
    let text = isLater ? later : String(original.prefix(40))
    try bed.write(text, to: file)
    let reading = bed.failure { _ = try store.night(id) }
    let writing = bed.failure { try bed.add(night) }
    for failure in [reading, writing] {
      #expect(failure?.status == 65)
      #expect(failure?.message.contains(file) == true)
    }
    #expect(bed.text(file) == text)
  }

  @Test(arguments: ["", "..", "../night-2", "/etc"])
  func aRecordCannotNameADirectoryOutsideItsNight(name: String) throws {
    var record = sampleRecord(bed.cell, seed: 1)
    record.directory = name
    let reader = JSONReader(record.json, path: "record")
    #expect(bed.failure { _ = try RunRecord(reader) }?.status == 65)
  }

  @Test func theLockAdmitsOneWriter() throws {
    #expect(!store.isLocked)
    let lock = try store.lock()
    #expect(store.isLocked)
    #expect(bed.failure { _ = try store.lock() }?.status == 75)
    lock.release()
    lock.release()
    #expect(!store.isLocked)
    _ = try store.lock()
    #expect(!store.isLocked)
  }

  @Test func daysAreInUTC() {
    let days = [0, 1_709_251_199, 1_709_251_200].map { CalendarDay.text(unixSeconds: $0) }
    #expect(days == ["1970-01-01", "2024-02-29", "2024-03-01"])
  }
}
