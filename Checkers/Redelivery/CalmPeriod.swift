import Environment
import Harness
import Operations

/// A part of one queue's history that no disturbance reached, in which messages keep their order
/// and their holders.
struct CalmPeriod {
  /// The messages that belong to the period, and what may have held them unseen.
  let queue: QueueDeliveries
  /// The log, limited to the period.
  let log: DeliveryLog
}

extension DeliveryLog {
  /// The calm periods of a queue after the first disturbance, and how many deliveries they cover.
  /// Each has the messages that were both published and last delivered in it. Periods without a
  /// redelivery are left out, since they cannot violate a guarantee about requeues.
  func laterCalmPeriods(of queue: QueueDeliveries, between disturbances: FaultEffects) -> (
    periods: [CalmPeriod], deliveries: Int
  ) {
    let spans = calmSpans(between: disturbances)
    guard !spans.isEmpty else { return ([], 0) }
    let starts = spans.map(\.lowerBound)
    func span(of message: MessageRecord) -> Int? {
      let place = starts.firstPlace { $0 <= message.invokedAt } - 1
      guard place >= 0, message.last >= 0 else { return nil }
      return spans[place].contains(deliveries[Int(message.last)].receivedAt) ? place : nil
    }
    var parts = spans.map { _ in QueueDeliveries() }
    var hasRedelivery = spans.map { _ in false }
    var covered = 0
    for number in queue.messages {
      let message = messages[Int(number)]
      guard let place = span(of: message) else { continue }
      parts[place].messages.append(number)
      let before = covered
      deliveries(of: message) { _, _ in covered += 1 }
      if covered > before + 1 { hasRedelivery[place] = true }
    }
    for back in queue.returns {
      let message = messages[Int(deliveries[Int(back.delivery)].message)]
      if let place = span(of: message) { parts[place].returns.append(back) }
    }
    let periods = spans.indices.filter { hasRedelivery[$0] }.map { place in
      var part = parts[place]
      part.hidden = queue.hidden.filter { mayHold($0, after: spans[place].lowerBound) }
      var log = self
      log.laterPeriodEnd = spans[place].upperBound
      return CalmPeriod(queue: part, log: log)
    }
    return (periods, covered)
  }

  /// In order, in nanoseconds.
  private func calmSpans(between disturbances: FaultEffects) -> [Range<Int64>] {
    guard disturbedFrom != .max else { return [] }
    var spans: [Range<Int64>] = []
    var start = disturbedFrom
    for incident in disturbances.incidents.sorted(by: { $0.from < $1.from }) {
      if start < incident.from.nanoseconds { spans.append(start..<incident.from.nanoseconds) }
      start = max(start, incident.settled.nanoseconds)
    }
    return start < .max ? spans + [start..<Int64.max] : spans
  }

  /// A broker may deliver to a lost session until it has missed its heartbeats.
  private func mayHold(_ hidden: QueueDeliveries.Hidden, after start: Int64) -> Bool {
    guard hidden.session >= 0, let lostAt = sessions[Int(hidden.session)].lostAt else {
      return true
    }
    return start <= lostAt + QueueDrops.heartbeatTimeout.nanoseconds
  }
}
