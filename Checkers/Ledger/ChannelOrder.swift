import Environment
import Harness
import Operations
import Record

/// Finds the first deliveries that a later message of the same publishing channel overtook at one
/// consumer.
///
/// A TTL and a length limit remove messages from the head of a queue, so messages that were never
/// delivered from it reach the dead-letter queue in publish order too. A requeue may reorder them.
/// So a dead letter is excused if its delivery may have gone unseen: in a disturbance, or when a
/// consumer of its source queue was cancelled, lost its session or got no answer to a get.
struct ChannelOrder {
  struct Overtaken {
    let hold: Int32
    let overtaker: Int32

    func witness(in record: HistoryRecord) -> Witness {
      let other = record.messages[Int(record.holds[Int(overtaker)].message)]
      var witness = record.witness(
        of: record.holds[Int(hold)],
        "for the first time, overtaken by \(other.message), which the same channel published later")
      witness.operations.append(OperationID(other.operation))
      return witness
    }
  }

  private struct Route: Hashable {
    var publisher: Int32
    var queue: UInt16
    var isDeadLettered: Bool
    var consumer: Int32
    var priority: UInt8?
  }

  /// How much later than the broker a client may notice that its consumer has ended.
  private static let noticeDelay = Duration.seconds(1)

  private(set) var violations: [Overtaken] = []
  private let record: HistoryRecord
  /// By queue. Only messages of one priority keep their order.
  private let marks: [MessageMarks?]
  /// The delivery of the latest message on each route.
  private var latest: [Route: Int32] = [:]
  /// By queue whose dead letters keep their order: when it may have requeued a delivery unseen.
  private var interruptions: [Int: [Instant]] = [:]

  init(_ record: HistoryRecord, under effects: FaultEffects, ledgers: inout [QueueLedger]) {
    self.record = record
    marks = record.queues.indices.map { record.planWithUsage(of: $0)?.usage.marks }
    for place in record.queues.indices where record.ordersDeadLetters(of: place) {
      interruptions[place] = interruptions(of: place)
    }
    var letters: [Overtaken] = []
    for (number, hold) in zip((0 as Int32)..., record.holds) {
      guard hold.message >= 0, hold.previous < 0, !hold.isFlagged, !hold.isOnLostSession else {
        continue
      }
      let message = record.messages[Int(hold.message)]
      if message.isDeadLetter {
        compare(letter: number, under: effects, into: &letters, &ledgers[Int(hold.queue)])
      } else if let other = compare(number, publishedAs: message) {
        ledgers[Int(hold.queue)].orderedPairs += 1
        if overtakes(other, number) { violations.append(Overtaken(hold: number, overtaker: other)) }
      }
    }
    violations += letters
  }

  /// Returns the delivery that this one has to follow.
  private mutating func compare(_ number: Int32, publishedAs message: MessageRecord) -> Int32? {
    guard message.session >= 0, !message.flags.contains(.unordered) else { return nil }
    let hold = record.holds[Int(number)]
    let route = Route(
      publisher: message.session, queue: message.queue, isDeadLettered: hold.queue != message.queue,
      consumer: hold.session,
      priority: marks[Int(message.queue)]?.priority(of: message.message))
    let other = latest.updateValue(number, forKey: route)
    if let other, operation(of: other) > message.operation { latest[route] = other }
    return other
  }

  private func operation(of hold: Int32) -> UInt32 {
    record.messages[Int(record.holds[Int(hold)].message)].operation
  }

  /// The delivery tags decide where they contradict the order of the history.
  private func overtakes(_ other: Int32, _ hold: Int32) -> Bool {
    operation(of: other) > operation(of: hold)
      && record.holds[Int(other)].tag < record.holds[Int(hold)].tag
  }

  private mutating func compare(
    letter number: Int32, under effects: FaultEffects, into letters: inout [Overtaken],
    _ ledger: inout QueueLedger
  ) {
    let (hold, rules) = (record.holds[Int(number)], record.criteria.rules)
    guard let origin = record.number(of: record.messageID(of: number)),
      case let published = record.messages[Int(origin)], case let source = Int(published.queue),
      let times = interruptions[source], record.routes.hop(from: source, to: Int(hold.queue)) == 1,
      // With `reject-publish-dlx`, a nacked message is dead-lettered without joining the queue.
      marks[source] == nil || published.isConfirmed,
      MessageCopy(published, in: record).firstSeenAt > hold.receivedAt
    else { return }
    let (publishedAt, at) = (published.invokedAt.instant, hold.receivedAt.instant)
    let isCalm = record.disturbance.isAfter(hold.receivedAt)
    guard rules.judgesAfterDisturbances || isCalm && times.first ?? .never > at,
      let other = compare(number, publishedAs: published)
    else { return }
    let since =
      rules.judgesAfterDisturbances ? publishedAt.earlier(by: FaultEffects.transit) : .always
    let interruption = times.dropFirst(times.firstPlace { $0 < since }).first ?? .never
    let next = record.timeline.firstPlace { $0.position < hold.position }
    let quietFrom = next > 0 ? record.timeline[next - 1].quietFrom : .always
    if rules.judgesAfterDisturbances, publishedAt <= quietFrom || interruption <= at {
      ledger.unorderedLetters += 1
    } else {
      ledger.orderedPairs += 1
    }
    guard overtakes(other, number), interruption > at + Self.noticeDelay else { return }
    let isExcused =
      rules.judgesAfterDisturbances
      && effects.only(.disturbances, in: record.scopes(onRouteFrom: source))
        .occur(from: publishedAt, to: at)
    if !isExcused { letters.append(Overtaken(hold: number, overtaker: other)) }
  }

  private func interruptions(of queue: Int) -> [Instant] {
    let requests = record.requests.filter { $0.queue == queue }
    var times = requests.filter { $0.kind == .cancel }.map(\.invokedAt)
    times += requests.filter { $0.outcome == .indeterminate }.map(\.endedAt)
    times += Set(requests.map(\.session)).sorted().filter { $0 >= 0 }
      .compactMap { record.sessions[Int($0)].lostAt }
    return times.filter { !record.isOver || $0 <= record.endedAt }.sorted().map(\.instant)
  }
}

extension HistoryRecord {
  /// Dead letters that a full queue rejects may be sent again later, and so out of order.
  func ordersDeadLetters(of queue: Int) -> Bool {
    guard criteria.rules.ordersDeadLetters, let target = header.queues[queue].deadLetters else {
      return false
    }
    return criteria.allowance(of: target)?.policy.hasLengthLimit != true
  }

  /// The scopes of a queue and of its dead-letter queues.
  func scopes(onRouteFrom queue: Int) -> [EffectScope] {
    routes[queue].map { EffectScope(consumersOf: header.queues[$0]) }
  }
}
