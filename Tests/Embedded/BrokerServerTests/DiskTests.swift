import Broker
import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import BrokerServer

@Suite(.needs(.processes, gate: .extended)) struct DiskTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Carries out what the journal wants until it wants nothing more.
  private func settle(
    _ journal: inout Journal, _ actions: [JournalAction], _ files: inout JournalFiles
  ) throws {
    var actions = actions
    while !actions.isEmpty {
      guard let event = try files.perform(actions.removeFirst()) else { continue }
      journal.receive(event, into: &actions)
    }
  }

  @Test func `what was synced is recovered`() throws {
    let directory = try DataDirectory(scratch.file("data"))
    var files = JournalFiles(in: directory)
    var journal = Journal(identity: 7, segmentSize: 300)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
    for number in 1...20 as ClosedRange<UInt64> {
      let mark = journal.append(
        JournalRecord(group: 2, .message(number: number), payload: [UInt8(number)]))
      journal.write(into: &actions)
      try settle(&journal, actions, &files)
      actions = []
      #expect(journal.durable == mark)
    }
    let recovered = try directory.recover()
    #expect(recovered.identity == 7)
    #expect(recovered.groups.first?.records.map(\.payload) == (1...20).map { [$0] })
  }

  @Test func `a full disk is told, and tried again`() throws {
    let directory = try DataDirectory(scratch.file("data"))
    let file = "\(directory.path)/\(DataDirectory.name(1))"
    // Whatever is written there finds no space.
    #expect(symlink("/dev/full", file) == 0)
    var files = JournalFiles(in: directory)
    let actions: [JournalAction] = [
      .create(1), .write(FilePlace(file: 1), [1, 2, 3]), .sync(1),
    ]
    var events = try actions.compactMap { try files.perform($0) }
    #expect(events == [.noSpace(1)])
    unlink(file)
    events = try actions.compactMap { try files.perform($0) }
    #expect(events == [.synced(1)])
    #expect(
      try files.perform(.read(FilePlace(file: 1, offset: 1), count: 9))
        == .read(FilePlace(file: 1, offset: 1), [2, 3]))
    #expect(try files.perform(.delete(1)) == .deleted(1))
    #expect(access(file, F_OK) != 0)
  }

  @Test func `what else fails ends the node with a sentence`() throws {
    let directory = try DataDirectory(scratch.file("data"))
    var files = JournalFiles(in: directory)
    #expect(throws: SystemFailure.self) { try files.perform(.write(FilePlace(file: 9), [1])) }
    #expect(throws: SystemFailure.self) { try DataDirectory(directory.path) }
  }
}
