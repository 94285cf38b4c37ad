import Environment
import Harness
import Record

/// A part of one queue's history that no disturbance reached, in which messages keep their order
/// and their holders.
struct CalmPeriod {
  /// A consumer or a dequeue that may hold messages that nobody saw.
  struct Hidden {
    var since: Int64
    /// How many; `.max` for any number.
    var most: Int
    /// It holds nothing unseen unless this session was lost; -1 for none.
    var session: Int32
  }

  var messages: [Int32] = []
  var requeues: [QueueRecord.Requeue] = []
  var hidden: [Hidden] = []
  var end: Int64
}

extension CalmPeriod {
  /// The period before the first disturbance. It lists all messages.
  init(first queue: QueueRecord, in record: HistoryRecord) {
    self.init(messages: queue.messages, requeues: queue.requeues, end: record.disturbance.from)
    for request in queue.requests.map({ record.requests[Int($0)] }) {
      switch request.kind {
      case .consume:
        let most =
          request.outcome == .failed ? 0 : request.prefetch == 0 ? .max : Int(request.prefetch)
        hidden.append(Hidden(since: request.invokedAt, most: most, session: request.session))
      case .cancel:
        // Deliveries in flight may be requeued unseen, even if the session survives.
        guard let place = hidden.lastIndex(where: { $0.session == request.session }) else { break }
        hidden[place].session = -1
      case .get, .take, .drain:
        let most = request.kind == .drain ? Int.max : 1
        hidden.append(Hidden(since: request.invokedAt, most: most, session: -1))
      }
    }
  }

  /// The calm periods after this first one, and how many deliveries they cover. Each has the
  /// messages that were both published and last delivered in it. Periods without a redelivery are
  /// left out, since they cannot violate a guarantee about requeues.
  func later(between disturbances: FaultEffects, in record: HistoryRecord) -> (
    periods: [CalmPeriod], deliveries: Int
  ) {
    let spans = calmSpans(between: disturbances)
    guard !spans.isEmpty else { return ([], 0) }
    func span(of message: MessageRecord) -> Int? {
      let place = spans.firstPlace { $0.lowerBound <= message.invokedAt } - 1
      guard place >= 0, message.last >= 0 else { return nil }
      return spans[place].contains(record.holds[Int(message.last)].receivedAt) ? place : nil
    }
    var parts = spans.map { CalmPeriod(end: $0.upperBound) }
    var hasRedelivery = spans.map { _ in false }
    var covered = 0
    for number in messages {
      let message = record.messages[Int(number)]
      guard let place = span(of: message) else { continue }
      parts[place].messages.append(number)
      let before = covered
      record.holds(of: message) { _, _ in covered += 1 }
      if covered > before + 1 { hasRedelivery[place] = true }
    }
    for requeue in requeues {
      let message = record.messages[Int(record.holds[Int(requeue.hold)].message)]
      if let place = span(of: message) { parts[place].requeues.append(requeue) }
    }
    let periods = spans.indices.filter { hasRedelivery[$0] }.map { place in
      var part = parts[place]
      // A broker may deliver to a lost session until it has missed its heartbeats.
      part.hidden = hidden.filter {
        guard $0.session >= 0, let lostAt = record.sessions[Int($0.session)].lostAt else {
          return true
        }
        return spans[place].lowerBound <= lostAt + QueueDrops.heartbeatTimeout.nanoseconds
      }
      return part
    }
    return (periods, covered)
  }

  private func calmSpans(between disturbances: FaultEffects) -> [Range<Int64>] {
    guard end != .max else { return [] }
    var spans: [Range<Int64>] = []
    var start = end
    for incident in disturbances.incidents.sorted(by: { $0.from < $1.from }) {
      if start < incident.from.nanoseconds { spans.append(start..<incident.from.nanoseconds) }
      start = max(start, incident.settled.nanoseconds)
    }
    return start < .max ? spans + [start..<Int64.max] : spans
  }
}

extension HistoryRecord {
  /// An instant for a witness.
  func text(_ nanoseconds: Int64) -> String { nanoseconds.instant.text }
}
