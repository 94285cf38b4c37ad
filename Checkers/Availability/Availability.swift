import Environment
package import Harness
import Operations
package import Record

/// Checks the outages of each queue against the limit, and reports their lengths.
/// docs/reference/guarantees.md has the definitions.
package struct Availability: RecordChecker {
  package static let name = "availability"
  package static let guarantees: [Guarantee] = [.boundedUnavailability]

  private let record: HistoryRecord
  private let shared: Analyses
  private var limit: Duration { record.criteria.unavailabilityBound }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let checker = Availability(record: record, shared: shared)
    let summaries = record.queues.indices.flatMap { place in
      record.queues[place].availability.sides.indices.map { checker.summary(ofSide: $0, place) }
    }
    let waiting = record.queues.map { Measure(.mostWaiting, queue: $0.id, .count($0.mostWaiting)) }
    return CheckerReport(
      findings: record.queues.indices.map(checker.finding),
      measures: waiting + summaries.flatMap(\.measures), availability: summaries)
  }

  private func finding(_ place: Int) -> Finding {
    let (queue, name) = (record.queues[place], record.header.queues[place].name)
    let side = queue.availability.sides[0]
    var violations = ViolationLog(limit: record.criteria.witnessLimit)
    var doubts: [String] = []
    var untested: String?
    for outage in queue.availability.longOutages {
      if mayBeFull(queue, during: outage) {
        untested = "the queue nacked publishes during an outage, and may have been full"
      } else if let lag = lag(in: outage, unseen: outage.length - limit) {
        doubts.append(lag)
      } else {
        let length = (outage == side.unfinished ? "at least " : "") + outage.length.text
        violations.add(
          Witness(
            from: outage.from, to: outage.to,
            text: "\(name) confirmed no publish for \(length) from \(outage.from.text); the outage "
              + "limit is \(limit.roundedText)"))
      }
    }
    var doubt = doubts.first.map { "\(doubts.count, "outage") exceeded the limit, but \($0)" }
    if let outage = side.unfinished, doubt == nil, !mayBeFull(queue, during: outage),
      mayExceed(limit, outage, in: queue)
    {
      doubt = "the queue had not recovered from the outage that began at \(outage.from.text)"
    }
    if untested == nil, doubt == nil, side.longestLoad <= limit {
      untested =
        side.offered == 0
        ? "no publish was attempted"
        : "the load ran for \(side.longestLoad.roundedText), too short to test the "
          + "\(limit.roundedText) outage limit"
    }
    return shared.vacuity.finding(
      .boundedUnavailability, of: queue.id, violations, confirmed: queue.confirmed,
      exercises: [
        Exercise(.offeredPublishes, side.offered),
        Exercise(.offeredMilliseconds, Int(side.totalLoad.nanoseconds / 1_000_000)),
      ], untested: untested, doubt: doubt)
  }

  /// An unfinished outage was over by the time that its queue was drained.
  private func mayExceed(_ length: Duration, _ outage: Outage, in queue: QueueRecord) -> Bool {
    queue.proofs.last.map { $0.instant - outage.from > length } ?? true
  }

  private func mayBeFull(_ queue: QueueRecord, during outage: Outage) -> Bool {
    record.criteria.allowance(of: queue.id)?.policy.rejectsPublishes == true
      && queue.messages.contains { number in
        let message = record.messages[Int(number)]
        return message.outcome == .nacked && outage.from <= message.endedAt.instant
          && message.endedAt.instant <= outage.to
      }
  }

  private func lag(in outage: Outage, unseen: Duration? = nil) -> String? {
    shared.lag.doubt(from: outage.from, to: outage.to, unseen: unseen ?? outage.length)
  }

  private func summary(ofSide number: Int, _ place: Int) -> AvailabilitySummary {
    let queue = record.queues[place]
    let side = queue.availability.sides[number]
    var summary = AvailabilitySummary(
      queue: queue.id, node: number == 0 ? nil : queue.availability.nodes[number - 1],
      offered: side.offered, succeeded: side.succeeded, longestFrom: side.longest?.from,
      longest: side.longest?.length, doubt: side.longest.flatMap { lag(in: $0) },
      longestWithoutKept: longestWithoutKept(side, place),
      recoveries: zip(queue.availability.repairs, side.recoveries).map { repair, recovery in
        let after = recovery.success.map { $0 - repair.began }
        return AvailabilitySummary.Recovery(
          fault: repair.fault, restoration: repair.kind, began: repair.began, after: after,
          wasOffered: recovery.wasOffered, wasInterrupted: recovery.wasInterrupted,
          doubt: after.flatMap {
            shared.lag.doubt(from: repair.began, to: repair.began + $0, unseen: $0)
          })
      })
    if let outage = side.unfinished, record.criteria.rules.outagesNeedConfirm,
      !mayBeFull(queue, during: outage), mayExceed(side.longest?.length ?? .zero, outage, in: queue)
    {
      summary.unfinished = outage.length
    }
    return summary
  }

  /// The longest outage, ignoring the confirms of lost messages.
  private func longestWithoutKept(_ side: PublisherAvailability, _ place: Int) -> MeasureValue {
    if let missing = side.spans.lastMissing(record.messages),
      let doubt = doubt(aboutLossAt: missing, place)
    {
      return .absent(doubt)
    }
    guard let outage = side.spans.longestJoined(record.messages) else {
      return .absent("no publish was attempted")
    }
    return lag(in: outage).map { .absent($0) } ?? .duration(outage.length)
  }

  /// Why a message that was confirmed at an instant, and that nobody received, may not be lost.
  private func doubt(aboutLossAt confirmed: Instant, _ place: Int) -> String? {
    for place in record.routes[place] {
      let (queue, name) = (record.queues[place], record.header.queues[place].name)
      let lastDelivery = queue.holds.last.map { record.holds[Int($0)].position } ?? 0
      guard let proof = queue.drainAttempts.last(where: { $0.event.kind == .drained }),
        proof.position > lastDelivery, proof.at >= confirmed
      else { return "undelivered messages may still be in \(name)" }
      if let reason = shared.drops.reason(for: queue.id) { return reason }
      if queue.requests.contains(where: { record.requests[Int($0)].isDequeue })
        || queue.holds.contains(where: { record.messageID(of: $0) == .foreign })
      {
        return "indeterminate operations may have taken undelivered messages from \(name)"
      }
    }
    return nil
  }
}
