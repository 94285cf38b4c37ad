import AMQP
import AMQPServer
import Environment

extension BrokerMessage {
  /// The message that is published to `target` when `queue` drops this one.
  ///
  /// It is routed by its original keys, including `CC` and `BCC`. Its `x-death` entries have
  /// `count`, `time`, `exchange` and `routing-keys`, and its `expiration` moves to
  /// `original-expiration` there.
  ///
  /// - Parameter key: The queue's dead-letter routing key, which replaces all original keys.
  func deadLetter(
    from queue: String, reason: DropReason, to target: String, key: String?, at now: Instant
  ) -> BrokerMessage {
    var headers = properties.headers ?? [:]
    var deaths: [FieldValue] = []
    if case .array(let earlier)? = headers["x-death"] { deaths = earlier }
    // There is one entry per queue and reason, the latest first. A repetition only counts.
    var death = firstDeath(in: queue, reason: reason, at: now)
    var count: Int64 = 0
    var others: [FieldValue] = []
    for value in deaths {
      if case .table(let table) = value, table["queue"]?.text == queue,
        table["reason"]?.text == reason.text
      {
        death = table
        count = table["count"]?.integer ?? 0
      } else {
        others.append(value)
      }
    }
    death["count"] = .int64(min(count, Int64.max - 1) + 1)
    others.insert(.table(death), at: 0)
    headers["x-death"] = .array(others)
    if headers["x-first-death-reason"] == nil {
      headers["x-first-death-reason"] = .longString(LongString(reason.text))
      headers["x-first-death-queue"] = .longString(LongString(queue))
      headers["x-first-death-exchange"] = .longString(LongString(exchange))
    }
    if key != nil { headers.entries.removeAll { $0.name == "CC" || $0.name == "BCC" } }
    var changed = properties
    changed.headers = headers
    // Whatever the reason was, the letter must not expire in the dead-letter queue.
    changed.expiration = nil
    return BrokerMessage(
      exchange: target, routingKey: key ?? routingKey, properties: changed, body: body)
  }

  private func firstDeath(in queue: String, reason: DropReason, at now: Instant) -> FieldTable {
    let keys: [String] = [routingKey] + (properties.headers?.routingKeys(in: "CC") ?? [])
    var death: FieldTable = [:]
    death["count"] = .int64(1)
    death["reason"] = .longString(LongString(reason.text))
    death["queue"] = .longString(LongString(queue))
    death["time"] = .timestamp(UInt64(clamping: now.nanoseconds / 1_000_000_000))
    death["exchange"] = .longString(LongString(exchange))
    death["routing-keys"] = .array(keys.map { FieldValue.longString(LongString($0)) })
    if let expiration = properties.expiration {
      death["original-expiration"] = .longString(LongString(expiration))
    }
    return death
  }
}

extension DropReason {
  /// Its name in `x-death`.
  var text: String {
    switch self {
    case .expired: "expired"
    case .maxLength: "maxlen"
    case .deliveryLimit: "delivery_limit"
    case .rejected: "rejected"
    }
  }
}
