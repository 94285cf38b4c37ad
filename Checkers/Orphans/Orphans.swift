import Environment
package import Harness
import Operations
package import Record

/// Checks that an open session holds every message that an idle queue counts as unacked.
/// docs/reference/guarantees.md has the definitions.
package struct Orphans: RecordChecker {
  package static let name = "orphans"
  package static let guarantees: [Guarantee] = [.noOrphans]

  /// How long a broker may take to notice that a connection is gone: two heartbeats, and what it
  /// needs to requeue the messages.
  package static let forgetting = Duration.seconds(45)

  private let record: HistoryRecord
  private let shared: Analyses
  /// The ends of sessions, also after the run. Those of streams hold no message of a queue.
  private var losses: [TimelineEntry] = []
  private var closed: Set<Int32> = []

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var checker = Orphans(record: record, shared: shared)
    for entry in record.timeline {
      guard case .sessionLost(let session, _) = entry.event.event else { continue }
      checker.closed.insert(Int32(session.rawValue))
      let client = record.sessions[Int(session.rawValue)].owner.flatMap {
        record.index.client($0.client)
      }
      let queue = client.flatMap { try? record.index.place(of: $0.queue) }
      if queue.map({ record.header.queues[$0].isStream }) != true { checker.losses.append(entry) }
    }
    return CheckerReport(findings: record.queues.indices.map(checker.finding), measures: [])
  }

  private func finding(of place: Int) -> Finding {
    let queue = record.queues[place]
    let holds = queue.holds.lazy.map { record.holds[Int($0)] }
    var log = ViolationLog(limit: record.criteria.witnessLimit)
    var doubt: String?
    let attempt = queue.drainAttempts.last { $0.event.kind != .emptied && $0.event.passive == nil }
    if let attempt, attempt.event.kind == .undrained {
      let count = UnacknowledgedCount(attempt.event.emptiness)
      let lastLoss = losses.last { $0.position < attempt.position }?.event.at
      let held = holds.count { $0.position < attempt.position && attempt.position < $0.endPosition }
      doubt =
        count.shortcoming ?? haste(attempt, lastLoss: lastLoss) ?? attempt.doubt(by: shared.lag)
      if doubt == nil, count.messages > held {
        let since = max(attempt.lastActivity, lastLoss ?? .zero, .zero)
        let witness = Witness(
          from: since, to: attempt.at,
          text: "\(record.header.queues[place].name) had \(count.messages) unacked messages at "
            + "\(attempt.at.text), but live sessions held only \(held); the queue had been idle "
            + "since "
            + "\(since.text)")
        for _ in held..<count.messages { log.add(log.count == 0 ? witness : nil) }
      }
    }
    let returns = holds.count {
      $0.end == .requeued || !$0.isAcked && !$0.isOnLostSession && closed.contains($0.session)
    }
    return shared.vacuity.finding(
      .noOrphans, of: queue.id, log, confirmed: record.messageCount(of: place),
      exercises: [Exercise(.deliveries, holds.count), Exercise(.deliveriesGivenBack, returns)],
      untested: attempt == nil ? "unacked messages were not counted" : nil, doubt: doubt)
  }

  /// Why something may still have been on its way, to the broker or back.
  private func haste(_ attempt: QueueRecord.DrainAttempt, lastLoss: Instant?) -> String? {
    if !attempt.isQuiet(since: .zero) {
      return
        "the queue was active less than \(QueueRecord.DrainAttempt.quiet.roundedText) before its "
        + "messages were counted"
    }
    guard let lastLoss, attempt.at - lastLoss < Self.forgetting else { return nil }
    return "a session was lost less than \(Self.forgetting.roundedText) before the messages were "
      + "counted"
  }
}

/// How many messages a queue counts as unacknowledged.
private struct UnacknowledgedCount: Sendable {
  var messages = 0
  /// Why nothing follows from the number; nil if something does.
  var shortcoming: String?

  init(_ evidence: EmptinessEvidence?) {
    guard let evidence else {
      shortcoming = "the message counts were not recorded"
      return
    }
    let counts = evidence.queues.map(\.unacknowledged)
    if evidence.isWell != true {
      shortcoming = "the cluster was unhealthy when the messages were counted"
    } else if counts.isEmpty || counts.contains(nil) {
      shortcoming = "a node could not count the unacked messages"
    } else if counts.contains(where: { $0 != counts[0] }) {
      shortcoming = "the number of unacked messages changed between polls"
    }
    messages = counts.compactMap(\.self).min() ?? 0
  }
}
