import Broker
import Environment

/// What groups have after some records, and records that could come next.
struct ReferenceLog {
  private(set) var groups: [RecoveredGroup] = []

  mutating func apply(_ record: JournalRecord) {
    var group =
      groups.first { $0.group == record.group } ?? RecoveredGroup(group: record.group)
    groups.removeAll { $0.group == record.group }
    func kept(_ index: UInt64 = 0) -> RecoveredGroup.Record {
      .init(index: index, tag: record.tag, payload: record.payload)
    }
    switch record.kind {
    case .entry(let index):
      group.records = group.records.filter { $0.index < index } + [kept(index)]
    case .message(let number):
      group.records = group.records.filter { $0.index != number } + [kept(number)]
      group.records.sort { $0.index < $1.index }
    case .dropped(let numbers): group.records.removeAll { numbers.contains($0.index) }
    case .state: group.state = kept()
    case .snapshot(let index):
      group.snapshot = kept(index)
      group.records = group.records.filter { $0.index > index }
    case .removal: return
    }
    if group == RecoveredGroup(group: record.group) { return }
    groups.append(group)
    groups.sort { $0.group < $1.group }
  }

  /// A record of a log, or, from group 3 on, of a plain queue.
  func record(
    group number: UInt32, payload: [UInt8], _ generator: inout SeededGenerator
  ) -> JournalRecord {
    let group = groups.first { $0.group == number }
    let kind =
      number < 3 ? logKind(group, &generator) : queueKind(group?.records ?? [], &generator)
    if case .dropped = kind { return JournalRecord(group: number, kind) }
    return JournalRecord(group: number, kind, tag: generator.next(), payload: payload)
  }

  private func logKind(
    _ group: RecoveredGroup?, _ generator: inout SeededGenerator
  ) -> JournalRecord.Kind {
    let start = group?.snapshot?.index ?? 0
    let last = group?.records.last?.index ?? start
    /// An index after the snapshot, the next one included.
    func any() -> UInt64 { start + 1 + generator.draw(below: last - start + 1) }
    return switch generator.index(of: 100) {
    case 0..<5: .entry(index: any())
    case 5..<8: .dropped(any()...UInt64.max)
    case 8..<18: .state
    case 18..<30: .snapshot(index: max(1, any() - 1))
    case 30: .snapshot(index: last + 5)
    case 31: .removal
    default: .entry(index: last + 1)
    }
  }

  private func queueKind(
    _ messages: [RecoveredGroup.Record], _ generator: inout SeededGenerator
  ) -> JournalRecord.Kind {
    switch generator.index(of: 100) {
    case 0..<55 where !messages.isEmpty:
      // The first message of all stays for long.
      let first = messages[generator.index(of: messages.count)].index
      return .dropped(max(first, 2)...max(first, 2) + generator.draw(below: 3))
    case 55: return .removal
    case 56: return .state
    default: return .message(number: (messages.last?.index ?? 0) + 1 + generator.draw(below: 2))
    }
  }
}
