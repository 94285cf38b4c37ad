package import Environment
import Harness
import Operations
package import Record

/// How long one queue took to confirm and to deliver its messages.
///
/// Both times count from the intended time of the publish, so a client that was held up cannot hide
/// a delay.
package struct LatencyTimes: Sendable {
  /// From publish to confirm.
  package var confirm = LatencyHistogram()
  /// From publish to the first delivery.
  package var endToEnd = LatencyHistogram()
  /// Publishes that were sent and got neither a confirm nor a nack.
  package var unanswered = 0

  /// By queue.
  package static func all(in record: HistoryRecord) -> [LatencyTimes] {
    var queues = record.queues.map { _ in LatencyTimes() }
    func time(of number: Int32, until end: Int64) -> Int64 {
      let place = record.delays.firstPlace { $0.message < number }
      let isLate = place < record.delays.count && record.delays[place].message == number
      let start = record.messages[Int(number)].invokedAt.instant
        .earlier(by: isLate ? record.delays[place].delay : .zero).nanoseconds
      let (time, overflow) = end.subtractingReportingOverflow(start)
      return overflow ? (end < start ? .min : .max) : time
    }
    func queue(of number: Int32) -> Int { Int(record.messages[Int(number)].queue) }
    for (number, message) in zip((0 as Int32)..., record.messages) {
      if message.isUnanswered { queues[queue(of: number)].unanswered += 1 }
      guard message.isConfirmed else { continue }
      queues[queue(of: number)].confirm.record(
        nanoseconds: time(of: number, until: message.endedAt))
    }
    for late in record.lateConfirms {
      guard let number = record.number(of: late.message) else { continue }
      queues[queue(of: number)].unanswered -= 1
      queues[queue(of: number)].confirm.record(
        nanoseconds: time(of: number, until: late.at.nanoseconds))
    }
    var isDelivered = [Bool](repeating: false, count: record.messages.count)
    for (hold, delivery) in zip((0 as Int32)..., record.holds) where delivery.previous < 0 {
      guard let number = record.number(of: record.messageID(of: hold)), !isDelivered[Int(number)]
      else { continue }
      isDelivered[Int(number)] = true
      queues[queue(of: number)].endToEnd.record(
        nanoseconds: time(of: number, until: delivery.receivedAt))
    }
    return queues
  }
}
