import Broker
import Environment
import Foundation
import TestNeeds
import Testing

@Suite("Journal: random runs", .needs(.time, gate: .extended))
struct JournalRandomTests {
  /// More of them in a soak, best in a release build.
  private static let steps =
    ProcessInfo.processInfo.environment["STOAT_JOURNAL_STEPS"].flatMap(UInt64.init) ?? 20_000

  @Test("Power may fail at every write: promises are kept, nothing is invented, order is kept")
  func powerLoss() throws {
    let length: UInt64 = 1000
    var rare = (crashes: 0, full: 0, reads: 0, deletions: 0)
    for seed in 0..<Self.steps / length {
      var world = JournalWorld(seed: seed)
      for step in 0..<length {
        do {
          try world.step()
        } catch {
          Issue.record("seed \(seed), step \(step): \(error)")
          return
        }
      }
      rare.crashes += world.crashes
      rare.full += world.fullTimes
      rare.reads += world.reads
      rare.deletions += world.deletions
    }
    let hundredths = Int(Self.steps / 100)
    #expect(rare.crashes > hundredths && rare.full > hundredths / 10, "\(rare)")
    #expect(rare.reads > hundredths / 5 && rare.deletions > hundredths / 2, "\(rare)")
  }

  @Test("A sync that lied is noticed, or nothing that was promised is missing")
  func lyingDisk() throws {
    var outcomes = (damage: 0, shorter: 0, harmless: 0)
    for seed in 0..<Self.steps / 50 {
      var world = JournalWorld(seed: seed)
      for _ in 0..<100 + seed % 100 { try world.step(canCrash: false) }
      world.isLieNext = true
      while world.isLieNext { try world.step(canCrash: false) }
      for _ in 0..<seed % 8 * seed % 8 { try world.step(canCrash: false) }
      let disk = world.disk.afterPowerLoss(&world.generator)
      do {
        let recovered = try disk.recover()
        if recovered.end < world.journal.durableEnd {
          outcomes.shorter += 1
        } else {
          #expect(world.adopted(from: recovered) != nil, "seed \(seed)")
          outcomes.harmless += 1
        }
      } catch {
        outcomes.damage += 1
      }
    }
    let tenth = Int(Self.steps / 500)
    #expect(outcomes.damage > tenth && outcomes.shorter > tenth, "\(outcomes)")
  }

  @Test("A bit that flips in what was synced is noticed where it is")
  func flippedBits() throws {
    for seed in 0..<Self.steps / 50 {
      var world = JournalWorld(seed: seed)
      for _ in 0..<200 { try world.step(canCrash: false) }
      try world.settle()
      var disk = world.disk
      let files = disk.contents.map(\.file)
      let file = files[world.generator.index(of: files.count)]
      let isLast = file == world.lastBatch.start.file
      let end = isLast ? world.lastBatch.start.offset : world.lengths[file] ?? 0
      guard end > 0 else { continue }
      let place = FilePlace(file: file, offset: world.generator.index(of: end))
      disk.flipBit(world.generator.index(of: 8), at: place)
      let damage = #expect(throws: JournalDamage.self, "seed \(seed), \(place)") {
        try disk.recover()
      }
      #expect(damage?.place.file == file && damage?.place ?? place <= place, "seed \(seed)")
    }
  }

  @Test("Files go when little in them is needed")
  func usage() throws {
    for seed in 0..<Self.steps / 1000 {
      var world = JournalWorld(seed: seed)
      for _ in 0..<3000 { try world.step(canCrash: false) }
      try world.settle()
      // The last one may be long: it has all that was collected while the disk was full.
      let older = world.disk.contents.dropLast().reduce(0) { $0 + $1.bytes.count }
      let live = world.journal.usage.live
      #expect(older <= 3 * live + 3 * JournalWorld.segmentSize, "seed \(seed): \(older), \(live)")
    }
  }
}
