import Broker
import Testing

/// A journal on a disk where everything succeeds at once.
struct JournalBench {
  private(set) var journal: Journal
  var disk = SimulatedDisk()

  init(segmentSize: Int = 1 << 20) {
    journal = Journal(identity: 7, segmentSize: segmentSize)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
  }

  /// Writes some records as a batch of their own.
  mutating func write(_ records: JournalRecord...) { write(records) }

  /// Writes some records as a batch of their own.
  mutating func write(_ records: [JournalRecord]) {
    for record in records { _ = journal.append(record) }
    var actions: [JournalAction] = []
    journal.write(into: &actions)
    carryOut(actions)
  }

  mutating func seal() {
    var actions: [JournalAction] = []
    journal.seal(into: &actions)
    carryOut(actions)
  }

  private mutating func carryOut(_ first: [JournalAction]) {
    var actions = first
    while !actions.isEmpty {
      let events = actions.compactMap { perform($0) }
      actions = []
      for event in events { journal.receive(event, into: &actions) }
    }
  }

  private mutating func perform(_ action: JournalAction) -> JournalEvent? {
    switch action {
    case .sync(let file): disk.sync(file)
    case .stopWriters, .resumeWriters, .stop: Issue.record("\(action)")
    case .create, .write, .read, .delete: break
    }
    return disk.perform(action)
  }
}
