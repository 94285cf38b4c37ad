import Environment
package import Harness
import Operations
package import Record

/// Checks that no consumer holds more unsettled messages than its prefetch allows.
///
/// The harness records a settlement when it hands it to the connection and a delivery when it
/// arrives, so that what it counts as held is never more than what the broker had sent and not seen
/// settled. Definitions are in docs/reference/guarantees.md.
///
/// The limits of consumers on one session add up, and gets do not count. Each further subscription
/// on a channel adds its prefetch, because brokers differ in whether a reused tag counts the older
/// messages; so the limit is strict only for the first.
package struct Prefetch: RecordChecker {
  package static let name = "prefetch"
  package static let guarantees: [Guarantee] = [.prefetch]

  private struct Consumer {
    /// Nil for any number.
    var limit: Int?
    /// The consume that set it.
    var operation: UInt32
    /// What arrived while the limit applied.
    var open = OpenHolds()
    /// How many of them arrived at the present instant.
    var arrived = 0
  }

  /// The most tags that a witness names.
  private static let namedTags = 8

  private let record: HistoryRecord
  private let place: Int
  private var violations: ViolationLog
  private var subscriptions: ArraySlice<Int32>
  private var consumers: [Int32: Consumer] = [:]
  /// The sessions that have received something at the present instant.
  private var receiving: [Int32] = []
  private var pushed = 0
  /// How often a consumer was at its limit when an instant was over.
  private var filled = 0

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    for (place, queue) in record.queues.enumerated() {
      var checker = Prefetch(
        record: record, place: place, violations: ViolationLog(limit: record.criteria.witnessLimit),
        subscriptions: queue.subscriptions[...])
      checker.run()
      let untested: String? =
        checker.pushed == 0
        ? "no message was pushed to a consumer with a prefetch limit"
        : checker.filled == 0 ? "no consumer reached its prefetch limit" : nil
      // A queue of dead letters need not have publishers of its own.
      let letters = record.index.receivesDeadLetters(queue.id) ? checker.pushed : 0
      report.findings.append(
        shared.vacuity.finding(
          .prefetch, of: queue.id, checker.violations, confirmed: queue.confirmed + letters,
          exercises: [
            Exercise(.fullConsumers, checker.filled), Exercise(.deliveries, checker.pushed),
          ],
          untested: untested))
      report.measures.append(
        Measure(.overPrefetch, queue: queue.id, .count(checker.violations.count)))
    }
    return report
  }

  private mutating func run() {
    var now = Int64.min
    for number in record.queues[place].holds {
      let hold = record.holds[Int(number)]
      guard hold.isPushed, !hold.isOnLostSession else { continue }
      if hold.receivedAt != now { endInstant(now) }
      now = hold.receivedAt
      subscribe { $0.position < hold.position }
      // After a late request, a consumer may exist of which nothing is known.
      guard hold.position < record.sessions[Int(hold.session)].lateRequest.position,
        let index = consumers.index(forKey: hold.session), consumers.values[index].limit != nil
      else { continue }
      consumers.values[index].open.insert(number, endingAt: hold.endedAt)
      consumers.values[index].arrived += 1
      if consumers.values[index].arrived == 1 { receiving.append(hold.session) }
      pushed += 1
    }
    endInstant(now)
  }

  private mutating func subscribe(while isDue: (TimelineEntry) -> Bool) {
    while let next = subscriptions.first, case let entry = record.timeline[Int(next)], isDue(entry)
    {
      subscriptions.removeFirst()
      let request = record.requests[Int(entry.request)]
      guard request.kind == .consume, case .written = entry.event.event else { continue }
      var consumer = consumers[request.session] ?? Consumer(limit: 0, operation: request.operation)
      consumer.limit =
        request.prefetch == 0 ? nil : consumer.limit.map { $0 + Int(request.prefetch) }
      consumer.operation = request.operation
      consumers[request.session] = consumer
    }
  }

  /// Events of one instant may have happened in any order, so only what was held at its end was
  /// definitely held together.
  private mutating func endInstant(_ now: Int64) {
    subscribe { $0.event.at.nanoseconds <= now }
    for session in receiving {
      guard let index = consumers.index(forKey: session) else { continue }
      consumers.values[index].open.removeAll(endingBy: now)
      let (held, arrived) = (consumers.values[index].open.count, consumers.values[index].arrived)
      consumers.values[index].arrived = 0
      guard let limit = consumers.values[index].limit, held >= limit,
        record.sessions[Int(session)].lostAt ?? .max > now,
        record.sessions[Int(session)].lateRequest.at > now
      else { continue }
      filled += 1
      for _ in 0..<min(held - limit, arrived) {
        violations.add(violations.hasRoom ? witness(consumers.values[index], session, now) : nil)
      }
    }
    receiving.removeAll(keepingCapacity: true)
  }

  private func witness(_ consumer: Consumer, _ session: Int32, _ now: Int64) -> Witness {
    let held = consumer.open.deliveries.map { record.holds[Int($0)].tag }.sorted()
    let tags = held.prefix(Self.namedTags).map { String($0) }.joined(separator: ", ")
    let more = held.count > Self.namedTags ? " and \(held.count - Self.namedTags) more" : ""
    return Witness(
      operations: [OperationID(consumer.operation)], from: now.instant, to: now.instant,
      text: "\(record.name(ofSession: session)) held \(held.count) unacked messages from "
        + "\(record.header.queues[place].name) at \(now.instant.text), over its prefetch limit of "
        + "\(consumer.limit ?? 0): tags \(tags)\(more)")
  }
}
