import Environment
package import Harness
import Operations
package import Record

/// Checks that a drained quorum queue has deleted its segment files and holds no dead letters.
///
/// It reads the storage in `Criteria`, and has no findings without it.
package struct DiskSpace: RecordChecker {
  package static let name = "disk-space"
  package static let guarantees: [Guarantee] = [.diskReclaimed]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let (header, criteria, end) = (record.header, record.criteria, record.lastEventAt.instant)
    var report = CheckerReport(findings: [], measures: [])
    guard let storage = criteria.storage else { return report }
    for queue in header.queues where Guarantee.diskReclaimed.applies(to: queue) {
      let replicas = storage.filter { $0.queue == queue.name }
      var log = ViolationLog(limit: criteria.witnessLimit)
      for replica in replicas where replica.keepsSpace || replica.deadLetters > 0 {
        log.add(Witness(from: end, to: end, text: WitnessText(Self.describe(replica))))
      }
      let figures: [(MeasureKey, Int?)] = [
        (.heldDeadLetters, replicas.map(\.deadLetters).max()),
        (.segmentBytes, replicas.map(\.segmentBytes).max()),
      ]
      for case (let key, let value?) in figures where value > 0 {
        report.measures.append(Measure(key, queue: queue.id, .count(value)))
      }
      let untested = replicas.first { $0.snapshotIndex == 0 && $0.messages == 0 }.map {
        "the log of \(queue.name) on \($0.node) was still too small for a snapshot"
      }
      report.findings.append(
        shared.vacuity.finding(
          .diskReclaimed, of: queue.id, log, confirmed: .max, exercises: [], untested: untested,
          doubt: Self.doubt(about: replicas)))
    }
    return report
  }

  private static func doubt(about replicas: [ReplicaStorage]) -> String? {
    guard let members = replicas.map(\.members).max() else {
      return "no replica reported its files"
    }
    if replicas.count < members {
      return "only \(replicas.count) of \(members) replicas reported their files"
    }
    return replicas.first { $0.messages > 0 }.map { "the replica on \($0.node) was not empty" }
  }

  private static func describe(_ replica: ReplicaStorage) -> String {
    let content =
      replica.deadLetters == 0
      ? "is empty, but keeps"
      : "still holds \(replica.deadLetters, "dead letter", "dead letters"), and keeps"
    return "the replica of \(replica.queue) on \(replica.node) \(content) "
      + "\(replica.segmentBytes >> 20) MiB of segment files and \(replica.entriesAfterSnapshot) "
      + "Raft entries since its last snapshot"
  }
}
