import Environment
package import Harness
import Operations
package import Record

/// Judges whether what clients were sent keeps to the protocol, whatever the messages are.
///
/// It is the sibling of `ConfirmProtocol`; definitions are in docs/reference/guarantees.md. What
/// breaks them is a finding of this guarantee alone: the other checkers go on with what is still
/// sure.
package struct DeliveryProtocol: RecordChecker {
  package static let name = "delivery-protocol"
  package static let guarantees: [Guarantee] = [.deliveryProtocol]

  /// The delivery tags of one session. Those of one instant may have come in any order.
  private struct Tags {
    var at = Int64.min
    var current: [UInt64] = []
    var highest: UInt64 = 0
    /// The highest before the present instant.
    var highestBefore: UInt64 = 0
  }

  private let record: HistoryRecord
  private var violations: [ViolationLog]
  private var tags: [Tags]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    var checker = DeliveryProtocol(
      record: record,
      violations: record.queues.map { _ in .init(limit: record.criteria.witnessLimit) },
      tags: record.sessions.map { _ in Tags() })
    try record.replayDeliveries { step, row throws(CheckerFailure) in
      if step == .delivered { return checker.checkTag(of: row) }
      try checker.checkBreach(record.timeline[Int(row)].event)
    }
    checker.checkConsumers()
    let findings = record.queues.enumerated().map { place, queue in
      // A queue of dead letters need not have publishers of its own.
      let received = record.index.receivesDeadLetters(queue.id) ? queue.holds.count : 0
      return shared.vacuity.finding(
        .deliveryProtocol, of: queue.id, checker.violations[place],
        confirmed: max(queue.confirmed, received),
        exercises: [Exercise(.deliveries, queue.holds.count)],
        untested: queue.holds.isEmpty ? "nothing was delivered" : nil)
    }
    return CheckerReport(findings: findings, measures: [])
  }

  private mutating func checkTag(of number: Int32) {
    let hold = record.holds[Int(number)]
    let (session, tag) = (Int(hold.session), hold.tag)
    if let lostAt = record.sessions[session].lostAt, lostAt < hold.receivedAt {
      violate(number, "after the session was lost at \(lostAt.instant.text)")
    }
    if hold.receivedAt > tags[session].at {
      tags[session].current.removeAll(keepingCapacity: true)
      tags[session].at = hold.receivedAt
      tags[session].highestBefore = tags[session].highest
    }
    let before = tags[session].highestBefore
    if tag == 0 {
      violate(number, "but delivery tags start at 1")
    } else if tag <= before || tag <= tags[session].highest && tags[session].current.contains(tag) {
      violate(number, "but tag \(max(before, tag)) had already been delivered")
    }
    tags[session].current.append(tag)
    tags[session].highest = max(tags[session].highest, tag)
  }

  /// Finds pushes to clients without a consumer. A history without any consume leaves them out.
  private mutating func checkConsumers() {
    var firstConsumes: [UInt16: Int64] = [:]
    for request in record.requests.reversed() where request.kind == .consume {
      firstConsumes[request.client] = request.invokedAt
    }
    if firstConsumes.isEmpty { return }
    let subscribedAt = record.sessions.map { session -> Int64 in
      guard let owner = session.owner, session.lateRequest.position == .max else { return .min }
      return firstConsumes[UInt16(clamping: owner.client.rawValue)] ?? .max
    }
    for (number, hold) in zip((0 as Int32)..., record.holds)
    where hold.isPushed && hold.receivedAt < subscribedAt[Int(hold.session)] {
      violate(number, "but its client had not registered a consumer")
    }
  }

  private mutating func checkBreach(_ event: TimedEvent) throws(CheckerFailure) {
    guard case .sessionLost(let id, let reason) = event.event, reason.breach != nil,
      let owner = record.sessions[Int(id.rawValue)].owner,
      let client = record.index.client(owner.client)
    else { return }
    violations[try record.index.place(of: client.queue)].add(
      Witness(
        from: event.at, to: event.at,
        text: "\(id, of: owner) was lost at \(event.at.text): \(reason.words)"))
  }

  private mutating func violate(_ number: Int32, _ why: String) {
    let (hold, id) = (record.holds[Int(number)], record.messageID(of: number))
    let (message, at) = (id == .foreign ? nil : id, hold.receivedAt.instant)
    let what: WitnessText = message.map { "\($0)" } ?? "a message with no ID from this run"
    violations[Int(hold.queue)].add(
      Witness(
        message: message, from: at, to: at,
        text: "\(what) was delivered from \(record.header.queues[Int(hold.queue)].name) to "
          + "\(record.name(ofSession: hold.session))\(asTag: hold.tag) at \(at.text), \(why)"))
  }
}
