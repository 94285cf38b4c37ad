import Broker
import Environment
import Testing

@Suite("Journal")
struct JournalTests {
  private func entry(_ index: UInt64, _ byte: UInt8, of group: UInt32 = 1) -> JournalRecord {
    JournalRecord(group: group, .entry(index: index), tag: 3, payload: [byte])
  }

  private func message(_ number: UInt64, _ byte: UInt8) -> JournalRecord {
    JournalRecord(group: 2, .message(number: number), payload: [byte])
  }

  @Test("Recovery finds each group's vote, snapshot and log, and each plain queue's messages")
  func recovery() throws {
    var bench = JournalBench()
    bench.write(entry(1, 1), entry(2, 2), entry(3, 3), message(1, 11), message(2, 12))
    bench.write(JournalRecord(group: 1, .state, payload: [9]), message(3, 13))
    bench.write(
      entry(3, 33), entry(4, 4), JournalRecord(group: 1, .snapshot(index: 2), payload: [22]),
      JournalRecord(group: 2, .dropped(2...2)))
    let found = try bench.disk.recover()
    #expect(found.identity == 7 && found.end == bench.journal.durableEnd)
    try #require(found.groups.map(\.group) == [1, 2])
    #expect(found.groups[0].state?.payload == [9])
    #expect(found.groups[0].snapshot == .init(index: 2, payload: [22]))
    #expect(found.groups[0].records.map(\.index) == [3, 4])
    #expect(found.groups[0].records.map(\.payload) == [[33], [4]])
    #expect(found.groups[0].records.map(\.tag) == [3, 3])
    #expect(found.groups[1].records.map(\.payload) == [[11], [13]])
  }

  @Test("While a sync runs records are collected; all of them become durable with the next")
  func groupCommit() {
    var journal = Journal(identity: 7)
    var durable = Durable<UInt8>()
    var (actions, released) = ([JournalAction](), [UInt8]())
    journal.open(into: &actions)
    for byte in 1...3 as ClosedRange<UInt8> {
      durable.hold(byte, until: journal.append(entry(UInt64(byte), byte)))
      journal.write(into: &actions)
    }
    #expect(actions.count == 3)
    durable.release(upTo: journal.durable, into: &released)
    #expect(released == [])
    actions = []
    journal.receive(.synced(1), into: &actions)
    durable.release(upTo: journal.durable, into: &released)
    #expect(released == [1] && actions.count == 2)
    journal.receive(.synced(1), into: &actions)
    durable.release(upTo: journal.durable, into: &released)
    #expect(released == [1, 2, 3] && durable.count == 0 && actions.count == 2)
  }

  @Test("A bad end is cut off; what is bad before a later batch is damage, with file and offset")
  func damage() throws {
    var bench = JournalBench()
    bench.write(entry(1, 1))
    let second = bench.journal.durableEnd
    bench.write(entry(2, 2))
    var torn = bench.disk
    torn.flipBit(0, at: FilePlace(file: 1, offset: bench.journal.durableEnd.offset - 1))
    #expect(try torn.recover().groups.first?.records.count == 1)
    // The last byte of the first entry.
    torn.flipBit(0, at: FilePlace(file: 1, offset: second.offset - 1))
    let found = #expect(throws: JournalDamage.self) { try torn.recover() }
    #expect(found?.place == FilePlace(file: 1, offset: second.offset - 33))
    // Sealed, the end is no longer one that may be torn.
    bench.seal()
    bench.disk.flipBit(0, at: FilePlace(file: 1, offset: bench.journal.durableEnd.offset - 65))
    let damage = #expect(throws: JournalDamage.self) { try bench.disk.recover() }
    #expect(damage?.description.hasPrefix("journal file 1, offset ") == true)
  }

  @Test("On a full disk nothing is durable until a retry has written everything again")
  func fullDisk() throws {
    var journal = Journal(identity: 7)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
    _ = journal.append(entry(1, 1))
    journal.write(into: &actions)
    let first = actions
    actions = []
    journal.receive(.noSpace(1), into: &actions)
    #expect(actions == [.stopWriters] && journal.isFull && journal.durable == .recovered)
    let mark = journal.append(entry(2, 2))
    journal.write(into: &actions)
    #expect(actions == [.stopWriters])
    actions = []
    journal.receive(.retry, into: &actions)
    #expect(actions == first)
    actions = []
    journal.receive(.noSpace(1), into: &actions)
    #expect(actions == [])
    journal.receive(.retry, into: &actions)
    actions = []
    journal.receive(.synced(1), into: &actions)
    #expect(actions.first == .resumeWriters && actions.count == 3 && !journal.isFull)
    journal.receive(.synced(1), into: &actions)
    #expect(journal.durable == mark)
  }

  @Test("A vote of long ago does not keep its file: it is written again, and the file goes")
  func oldVote() throws {
    var bench = JournalBench(segmentSize: 1000)
    bench.write(JournalRecord(group: 9, .state, tag: 5, payload: [9]), message(1, 1))
    for number in 2...100 as ClosedRange<UInt64> {
      bench.write(message(number, 0), JournalRecord(group: 2, .dropped(number...number)))
    }
    #expect(bench.disk.contents.count <= 3)
    #expect((bench.disk.contents.first?.file ?? 0) > 10)
    let found = try bench.disk.recover()
    #expect(found.groups.map(\.group) == [2, 9])
    #expect(found.groups.last?.state == .init(index: 0, tag: 5, payload: [9]))
    #expect(found.groups.first?.records.map(\.index) == [1])
  }

  @Test("What is left of a file is not read any more once the file has to go")
  func deletedFile() {
    var journal = Journal(identity: 7, segmentSize: 40_000)
    var disk = SimulatedDisk()
    func perform(_ actions: [JournalAction]) -> [JournalEvent] {
      actions.compactMap { action in
        switch action {
        case .create(let file): disk.create(file)
        case .write(let place, let bytes): disk.write(place, bytes)
        case .sync(let file): return .synced(file)
        case .read(let place, let count): return .read(place, disk.read(place, count: count))
        default: break
        }
        return nil
      }
    }
    func write(_ records: JournalRecord...) -> [JournalAction] {
      var actions: [JournalAction] = []
      for record in records { _ = journal.append(record) }
      journal.write(into: &actions)
      return actions
    }
    func hear(_ events: [JournalEvent]) -> [JournalAction] {
      var actions: [JournalAction] = []
      for event in events { journal.receive(event, into: &actions) }
      return actions
    }
    var actions: [JournalAction] = []
    journal.open(into: &actions)
    // Two that are needed lie so far from each other that they are read one after the other.
    for number in 1...9 as ClosedRange<UInt64> {
      _ = journal.append(
        JournalRecord(
          group: 2, .message(number: number), payload: Array(repeating: 0, count: 5_000)))
    }
    _ = hear(perform(write(JournalRecord(group: 2, .dropped(2...8)))))
    let first = hear(perform(write(message(10, 0))))
    #expect(first.contains { if case .read = $0 { true } else { false } })
    // Before that is done, nobody needs any of it.
    let last = write(JournalRecord(group: 2, .dropped(1...9)))
    _ = hear(perform(first))
    let next = hear(perform(last))
    #expect(next.contains(.delete(1)))
    #expect(!next.contains { if case .read = $0 { true } else { false } })
  }

  @Test("A file that is needed and missing is named, the first one too")
  func missingFile() throws {
    var bench = JournalBench(segmentSize: 50)
    for index in 1...4 as ClosedRange<UInt64> { bench.write(entry(index, 0)) }
    let files = bench.disk.contents.map(\.file)
    try #require(files.count > 2)
    for file in files.dropLast() {
      var disk = bench.disk
      disk.delete(file)
      let damage = #expect(throws: JournalDamage.self) { try disk.recover() }
      #expect(damage?.place == FilePlace(file: file) && damage?.reason == "the file is missing")
    }
  }
}
