import Broker
import Environment
import Foundation
import Testing

/// `STOAT_BENCH_JOURNAL=10000` shows what that many batches cost, best in a release build.
@Suite("Journal: speed")
struct JournalSpeedTests {
  private static let batches =
    ProcessInfo.processInfo.environment["STOAT_BENCH_JOURNAL"].flatMap(UInt64.init)

  @Test("A payload is copied once on its way to the file", arguments: [100, 1000, 10_000])
  func copies(size: Int) {
    let payload = [UInt8](repeating: 7, count: size)
    let (batches, length) = (Self.batches ?? 200, 50 as UInt64)
    var journal = Journal(identity: 1)
    var actions: [JournalAction] = []
    var (written, copied) = (0, 0)
    var buffers: Set<UnsafeRawPointer?> = []
    journal.open(into: &actions)
    let clock = MonotonicClock()
    for batch in 0..<batches {
      let first = batch * length + 1
      for number in first..<first + length {
        _ = journal.append(JournalRecord(group: 1, .message(number: number), payload: payload))
      }
      if batch > 0 {
        _ = journal.append(JournalRecord(group: 1, .dropped(first - length...first - 1)))
      }
      journal.write(into: &actions)
      var events: [JournalEvent] = []
      for action in actions {
        switch action {
        case .write(_, let bytes):
          written += bytes.count
          // Memory that was not there before was grown, or copied, up to here.
          let isNew = buffers.insert(bytes.withUnsafeBytes { $0.baseAddress }).inserted
          copied += isNew ? 2 * bytes.count : bytes.count
        case .sync(let file): events.append(.synced(file))
        case .delete(let file): events.append(.deleted(file))
        default: break
        }
      }
      actions.removeAll(keepingCapacity: true)
      for event in events { journal.receive(event, into: &actions) }
    }
    let records = Double(batches * length)
    let ratio = Double(copied) / records / Double(size)
    #expect(ratio < 1.1 + 70 / Double(size), "bytes copied for each of a payload")
    guard Self.batches != nil else { return }
    let seconds = (clock.now() - .zero).seconds
    print(
      "bench-journal: \(size) bytes: \(Int(records / seconds)) records/s, "
        + "\(copied / Int(records)) bytes copied and \(written / Int(records)) written for each")
  }
}
