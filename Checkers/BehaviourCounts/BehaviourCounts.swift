import Environment
package import Harness
import Operations
package import Record

/// Counts how often each behaviour of a queue occurred, by its sign in the history.
package enum BehaviourCounts: RecordChecker {
  package static let name = "behaviours"
  package static let guarantees: [Guarantee] = []

  private static let second = Duration.seconds(1).nanoseconds

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let measures = UsedQueue.all(in: record, shared).flatMap { queue in
      queue.usage.behaviours.map {
        Measure(
          .occurrences(ofBehaviour: $0.name), queue: queue.plan.id,
          .count(count($0.sign, in: queue)))
      }
    }
    return CheckerReport(findings: [], measures: measures)
  }

  private static func count(_ sign: BehaviourSign, in queue: UsedQueue) -> Int {
    let (record, recorded) = (queue.record, queue.recorded)
    let messages = recorded.messages.lazy.map { record.messages[Int($0)] }
    let holds = recorded.holds.lazy.map { record.holds[Int($0)] }
    let pauses = zip(messages, messages.dropFirst()).lazy.map { $1.invokedAt - $0.invokedAt }
    let done = recorded.operations.filter { $0.stage == .ok }
    return switch sign {
    case .confirms: recorded.confirmed
    case .backToBackPublishes: pauses.count { $0 < second / 1_000 }
    case .publishPauses: pauses.count { $0 > second }
    case .publisherCloses: sessions(of: .publisher, queue).count(where: \.isLost)
    case .closedPublishes: messages.count { $0.flags.contains(.closedInOrder) }
    case .commits: messages.count { $0.isConfirmed && !$0.flags.contains(.numbered) }
    case .returns: messages.count { $0.outcome == .returned }
    case .nacks: messages.count { $0.outcome == .nacked }
    case .resends:
      record.resends?.count { record.messages[Int($0.message)].queue == queue.place } ?? 0
    case .failovers:
      (sessions(of: .publisher, queue) + sessions(of: .consumer, queue)).compactMap(\.owner)
        .count { $0.node != record.index.client($0.client)?.node }
    case .deliveries: holds.count
    case .gets: recorded.gets.count
    case .requeues: holds.count { $0.end == .requeued }
    case .discards: holds.count { $0.end == .discarded }
    case .multipleSettlements: holds.count { $0.flags.contains(.settledInBulk) }
    case .earlySettlements: earlySettlements(among: Array(holds))
    case .longHolds: holds.count { $0.endedAt < .max && $0.endedAt - $0.receivedAt > second }
    case .cancels:
      recorded.requests.map { record.requests[Int($0)] }
        .count { $0.kind == .cancel && $0.outcome == .answered }
    case .consumerCloses: sessions(of: .consumer, queue).count(where: \.isLost)
    case .consumerTimeouts: timeouts(among: Array(holds), queue)
    case .drops:
      recorded.messages.count { number in
        let last = record.messages[Int(number)].last
        return queue.dropTime(of: number) != nil
          && (last < 0 || record.holds[Int(last)].end != .discarded)
      }
    case .deadLetters: recorded.messages.count { record.letter(of: $0, hop: 1) != nil }
    case .purges: done.count { $0.removed ?? 0 > 0 }
    case .redeclares: done.count { $0.action == .delete }
    case .policyChanges:
      done.count { [.setPolicy, .changePolicy, .removePolicy].contains($0.action) }
    }
  }

  private static func sessions(of role: ClientRole, _ queue: UsedQueue) -> [SessionRecord] {
    queue.record.sessions.filter { session in
      let client = session.owner.flatMap { queue.record.index.client($0.client) }
      return client?.queue == queue.plan.id && client?.role == role
    }
  }

  private static func earlySettlements(among holds: [Hold]) -> Int {
    var latest: [Int32: Int64] = [:]
    return holds.count { hold in
      guard hold.endedAt < .max else { return false }
      defer { latest[hold.session] = max(latest[hold.session] ?? .min, hold.endedAt) }
      return hold.endedAt < latest[hold.session] ?? .min
    }
  }

  private static func timeouts(among holds: [Hold], _ queue: UsedQueue) -> Int {
    guard let timeout = queue.record.criteria.consumerTimeouts[queue.plan.id] else { return 0 }
    let overdue = holds.filter { hold in
      guard hold.end == .abandoned, let lostAt = queue.record.sessions[Int(hold.session)].lostAt
      else { return false }
      return lostAt - hold.receivedAt >= timeout.nanoseconds * 9 / 10
    }
    return Set(overdue.map(\.session)).count
  }
}
