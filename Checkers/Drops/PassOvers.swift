import Environment
import Harness
import Operations
import Record

/// When a queue delivered a later message of the same priority in place of one that nobody
/// received; instants in nanoseconds.
///
/// That message was then no longer ready, but it may have been on its way to a consumer that never
/// received it. Only a pass-over far from every disturbance and interruption rules that out.
struct PassOvers {
  private static let transit = FaultEffects.transit.nanoseconds

  private let marks: MessageMarks
  private let disturbances: FaultEffects
  /// Whether a message that the queue has dropped stays in it until its new queue confirms it.
  let retriesDeadLetters: Bool
  /// When a consumer was cancelled or lost, in order.
  private let interruptions: [Int64]
  /// By priority.
  private var all: [UInt8?: FirstReceipts] = [:]
  private var conclusive: [UInt8?: FirstReceipts] = [:]

  init(in place: Int, of record: HistoryRecord, disturbances: FaultEffects) {
    let queue = record.queues[place]
    marks = record.planWithUsage(of: place)?.usage.marks ?? MessageMarks()
    self.disturbances = disturbances
    retriesDeadLetters =
      record.header.queues[place].deadLetters != nil
      && !record.criteria.atMostOnceSources.contains { $0.queue == queue.id }
    let requests = queue.requests.map { record.requests[Int($0)] }
    interruptions =
      (queue.consumerLosses + requests.filter { $0.kind == .cancel }.map(\.invokedAt)).sorted()
    // A get without an answer may hold a message for as long as its session lives.
    let gets = requests.filter { $0.isDequeue && $0.session >= 0 }.map {
      (from: $0.invokedAt, until: record.sessions[Int($0.session)].lostAt ?? .max)
    }
    for message in queue.messages.map({ record.messages[Int($0)] }) where message.last >= 0 {
      let (from, to) = (message.invokedAt, MessageCopy(message, in: record).firstSeenAt)
      let priority = marks.priority(of: message.message)
      all[priority, default: .init()].append(from, receivedAt: to)
      guard interruptions(from: from, to: to) == 0,
        !disturbances.occur(between: from - Self.transit, and: to + Self.transit),
        !gets.contains(where: { $0.from <= to && from <= $0.until })
      else { continue }
      conclusive[priority, default: .init()].append(from, receivedAt: to)
    }
  }

  /// The first pass-over of a message that had its place in the queue by an instant.
  func first(of message: MessageRecord, placedAt instant: Int64) -> Int64? {
    all[marks.priority(of: message.message)]?.first(publishedAfter: instant)
  }

  /// By when such a message had definitely left the queue, unless a consumer received it later.
  func departure(of message: MessageRecord, placedAt instant: Int64) -> Int64? {
    guard let at = conclusive[marks.priority(of: message.message)]?.first(publishedAfter: instant),
      !retriesDeadLetters || !disturbances.occur(between: message.invokedAt, and: at)
    else { return nil }
    return at
  }

  /// How often a consumer was cancelled or lost at about this time. Each can have requeued a
  /// delivery unseen.
  func interruptions(from start: Int64, to end: Int64) -> Int {
    interruptions.firstPlace { $0 <= max(start, end) + Self.transit }
      - interruptions.firstPlace { $0 < start - Self.transit }
  }
}
