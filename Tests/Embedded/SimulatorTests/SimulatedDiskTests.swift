import Broker
import Environment
import Testing

@testable import Simulator

@Suite struct SimulatedDiskTests {
  private func place(_ offset: Int) -> FilePlace { FilePlace(file: 1, offset: offset) }

  @Test func aProcessReadsAllThatWasWritten() {
    var disk = SimulatedDisk()
    disk.create(1)
    disk.write([1, 2, 3], at: place(0))
    disk.write([4, 5], at: place(2))
    #expect(disk.files == [SimulatedDisk.File(number: 1, bytes: [1, 2, 4, 5])])
    #expect(disk.read(3, at: place(1)) == [2, 4, 5])
    #expect(disk.read(9, at: place(3)) == [5])
    #expect(disk.synced.isEmpty)
  }

  @Test func aSyncCoversWhatWasThereWhenItBegan() {
    var disk = SimulatedDisk()
    disk.create(1)
    disk.write([1], at: place(0))
    let sync = disk.beginSync()
    disk.write([2], at: place(1))
    disk.finishSync(sync, of: 1)
    #expect(disk.synced == [SimulatedDisk.File(number: 1, bytes: [1])])
    #expect(disk.files == [SimulatedDisk.File(number: 1, bytes: [1, 2])])
  }

  @Test func droppingUnsyncedDataCountsItsBytes() {
    var disk = SimulatedDisk()
    disk.create(1)
    disk.write([1, 2], at: place(0))
    disk.syncAll()
    disk.write([3, 4, 5], at: place(2))
    #expect(disk.hasUnsyncedData)
    let dropped = disk.dropUnsynced()
    #expect(dropped == 3)
    #expect(disk.files == [SimulatedDisk.File(number: 1, bytes: [1, 2])])
  }

  @Test func aLossOfPowerSparesWhatWasSyncedAndDrawsTheRest() {
    var left: Set<[UInt8]> = []
    for seed in 0..<2_000 as Range<UInt64> {
      var generator = SeededGenerator(seed: seed)
      var disk = SimulatedDisk()
      disk.create(1)
      disk.write([1, 2], at: place(0))
      disk.finishSync(disk.beginSync(), of: 1)
      disk.write([3, 4], at: place(2))
      disk.write([5], at: place(4))
      disk.losePower(&generator)
      #expect(disk.files == disk.synced)
      let bytes = disk.files.first?.bytes ?? []
      #expect(bytes.starts(with: [1, 2]))
      left.insert(bytes)
    }
    // Nothing, all, the first, the second without the first, a torn one.
    let possible: [[UInt8]] = [
      [1, 2], [1, 2, 3, 4, 5], [1, 2, 3, 4], [1, 2, 0, 0, 5], [1, 2, 3],
    ]
    #expect(left.isSuperset(of: possible))
  }
}
