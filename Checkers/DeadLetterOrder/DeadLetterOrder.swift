import Environment
package import Harness
import Operations
package import Record

/// Checks that the messages that one consumer discards reach the dead-letter queue in the order of
/// the discards, and those of one multiple nack in the order of their delivery tags.
///
/// A channel settles for each of its consumer tags separately, so only the deliveries of one
/// subscription are compared. A disturbance, or a dead-letter queue that is full, may reorder them.
package enum DeadLetterOrder: RecordChecker {
  package static let name = "dead-letter-order"
  package static let guarantees: [Guarantee] = [.deadLetterOrder]

  /// From a subscription to one consumer of the dead-letter queue.
  private struct Route: Hashable {
    var session: Int32
    var subscription: Int
    var receiver: Int32
    /// The dead-letter queue may deliver by priority.
    var priority: UInt8?
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let queues = UsedQueue.all(in: record, shared).filter { record.ordersDeadLetters(of: $0.place) }
    return CheckerReport(findings: queues.map { finding(of: $0, shared) }, measures: [])
  }

  private static func finding(of queue: UsedQueue, _ shared: Analyses) -> Finding {
    let record = queue.record
    var consumes: [Int32: [HistoryRecord.Position]] = [:]
    for request in queue.recorded.requests.map({ record.requests[Int($0)] })
    where request.kind == .consume {
      consumes[request.session, default: []].append(request.endPosition)
    }
    var (log, pairs) = (queue.makeLog(), 0)
    var latest: [Route: (discard: Hold, letter: Hold)] = [:]
    for (discard, letter) in discards(of: queue) {
      let subscription = consumes[discard.session]?.firstPlace { $0 < discard.position } ?? 0
      let other = record.messages[Int(discard.message)].message
      let route = Route(
        session: discard.session, subscription: subscription, receiver: letter.session,
        priority: queue.usage.marks.priority(of: other))
      guard let earlier = latest.updateValue((discard, letter), forKey: route),
        queue.isCalm(
          from: earlier.discard.receivedAt, to: max(letter.receivedAt, earlier.letter.receivedAt))
      else { continue }
      pairs += 1
      guard letter.tag < earlier.letter.tag else { continue }
      log.add(
        record.witness(
          of: earlier.letter, since: earlier.discard.endedAt,
          "as a dead letter, overtaken by \(other), which the same consumer discarded after it"))
    }
    return queue.finding(.deadLetterOrder, log, over: Exercise(.orderedPairs, pairs), shared)
  }

  /// The discards that caused a dead letter, in their order. One that is lost with its session may
  /// leave the message to a limit. A quorum queue flags a discarded message as redelivered in its
  /// new queue, so the flag means nothing here.
  private static func discards(of queue: UsedQueue) -> [(discard: Hold, letter: Hold)] {
    let record = queue.record
    let mayDrop = queue.plan.dropPolicy.canDrop
    let found = queue.recorded.holds.compactMap { number -> (discard: Hold, letter: Hold)? in
      let hold = record.holds[Int(number)]
      guard hold.end == .discarded, hold.isPushed, hold.message >= 0,
        record.messages[Int(hold.message)].last == number,
        let letter = queue.deadLetter(of: hold.message),
        letter.receivedAt >= hold.endedAt
      else { return nil }
      let lostAt = record.sessions[Int(hold.session)].lostAt ?? .max
      return mayDrop && lostAt <= letter.receivedAt ? nil : (hold, letter)
    }
    return found.sorted {
      ($0.discard.endPosition, $0.discard.tag) < ($1.discard.endPosition, $1.discard.tag)
    }
  }
}
