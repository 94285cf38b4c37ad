import Environment
import Features
import Harness
import Operations
import Record

/// A queue with behaviours, for the rules that need its plan; instants in nanoseconds.
struct UsedQueue {
  let place: Int
  let plan: QueuePlan
  let usage: QueueUsage
  let record: HistoryRecord
  /// Nil for another broker than RabbitMQ.
  let release: BrokerRelease?
  /// What reached the queue or its dead-letter queue. These rules apply only outside it.
  let disturbances: FaultEffects

  static func all(in record: HistoryRecord, _ shared: Analyses) -> [UsedQueue] {
    record.queues.indices.compactMap { place in
      guard let (plan, usage) = record.planWithUsage(of: place) else { return nil }
      return UsedQueue(
        place: place, plan: plan, usage: usage, record: record,
        release: BrokerRelease(ofSystem: record.header.system),
        disturbances: shared.effects.only(
          .disturbances + [.clockChanged], in: record.scopes(onRouteFrom: place)))
    }
  }

  var recorded: QueueRecord { record.queues[place] }

  /// The deliveries that were definitely the first of their message, in the order of their arrival.
  var firstDeliveries: [(hold: Hold, message: MessageRecord)] {
    recorded.holds.map { record.holds[Int($0)] }
      .filter { $0.message >= 0 && $0.isFirst && !$0.isOnLostSession }
      .map { ($0, record.messages[Int($0.message)]) }
  }

  /// The first delivery of a message from the dead-letter queue.
  func deadLetter(of message: Int32) -> Hold? {
    guard let letter = record.letter(of: message, hop: 1) else { return nil }
    var first: Hold?
    record.holds(of: record.messages[Int(letter)]) { _, hold in first = hold }
    return first
  }

  /// When a message first reached the dead-letter queue, or the witness of drops.
  func dropTime(of message: Int32) -> Int64? {
    deadLetter(of: message)?.receivedAt
      ?? record.witnessedDrops[record.messages[Int(message)].message]
  }

  func isCalm(from start: Int64, to end: Int64) -> Bool {
    !disturbances.occur(between: start, and: end)
  }

  func makeLog() -> ViolationLog { ViolationLog(limit: record.criteria.witnessLimit) }

  func finding(
    _ guarantee: Guarantee, _ log: ViolationLog, over exercise: Exercise, _ shared: Analyses
  ) -> Finding {
    shared.vacuity.finding(
      guarantee, of: plan.id, log, confirmed: recorded.confirmed, exercises: [exercise])
  }
}

extension Hold {
  /// Whether it was definitely the first delivery of its message.
  var isFirst: Bool { previous < 0 && !isFlagged }
}
