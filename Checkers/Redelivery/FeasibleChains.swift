import Environment
import Harness
import Operations

/// Looks for messages whose deliveries and returns cannot be put at instants in any order.
///
/// The border to the other guarantees: a delivery of what nobody had published is integrity; one
/// after an ack is no-resurrection, which is why an ack ends a hold here like any return; two
/// sessions that held the message together and both lived on are exclusive-hold. What is left, and
/// counted here alone, is a second delivery to the session that still holds the message, and a
/// delivery that was surely sent while another session held it, to one that was lost right after.
/// It judges calm periods only: a new master redelivers everything, and a quorum queue requeues
/// what the consumers of an unreachable node hold.
struct FeasibleChains: Sendable {
  private(set) var violations: ViolationLog
  /// Messages that were redelivered within a calm period.
  private(set) var judged = 0

  init(_ period: CalmPeriod, in record: HistoryRecord, witnessLimit: Int) {
    violations = ViolationLog(limit: witnessLimit)
    add(period, in: record)
  }

  /// Judges the messages of another calm period.
  mutating func add(_ period: CalmPeriod, in record: HistoryRecord) {
    var chain = MessageChain()
    for number in period.messages {
      let message = record.messages[Int(number)]
      guard message.last >= 0, record.holds[Int(message.last)].previous >= 0 else { continue }
      chain.removeAll()
      var count = 0
      record.holds(of: message) { number, delivery in
        chain.add(Self.hold(number, delivery, of: period, in: record))
        if delivery.receivedAt < period.end { count += 1 }
      }
      if count > 1 { judged += 1 }
      chain.forEachCollision { hold, other in
        violations.add(violations.hasRoom ? record.witness(message, hold, other) : nil)
      }
    }
  }

  private static func hold(
    _ number: Int32, _ delivery: Hold, of period: CalmPeriod, in record: HistoryRecord
  ) -> MessageHold {
    let aliveUntil = record.aliveUntil(delivery.session)
    let returned = delivery.end == .taken ? delivery.receivedAt : delivery.endedAt
    return MessageHold(
      delivery: number, session: delivery.session, sent: record.sent(delivery),
      received: delivery.receivedAt, returned: min(returned, aliveUntil, period.end),
      settled: min(returned, period.end),
      isAlive: aliveUntil > delivery.receivedAt)
  }
}

extension HistoryRecord {
  fileprivate func witness(
    _ message: MessageRecord, _ hold: MessageHold, _ other: MessageHold
  ) -> Witness {
    let end = holds[Int(other.delivery)].endedAt
    let until = end == .max ? "never requeued it" : "held it until at least \(text(end))"
    let sent =
      hold.isSolid || hold.session == other.session
      ? "" : ", sent no earlier than \(text(max(hold.sent, hold.returned))),"
    let again = hold.session == other.session ? " again" : ""
    return Witness(
      message: message.message, operations: [OperationID(message.operation)],
      from: Instant(nanoseconds: other.received), to: Instant(nanoseconds: hold.received),
      text: "\(message.message) was delivered\(again) to \(name(ofSession: hold.session))\(sent) "
        + "at \(text(hold.received)), but \(name(ofSession: other.session)) had received it at "
        + "\(text(other.received)) and \(until)")
  }
}
