/// When a message was surely ready in its period: strictly between two instants, in nanoseconds.
struct ReadySpan: Sendable {
  /// The number of the message.
  var message: Int32
  var from: Int64
  /// Nobody can have been sent it before, as far as those go who were seen to get it.
  var to: Int64
}

/// When the messages of a queue were surely ready.
///
/// Only those count that were received later: of the others nobody knows whether they had expired
/// or were lost, and whether they were is for at-least-once.
struct ReadySpans: Sendable {
  /// From the confirm to the first delivery.
  var initial: [ReadySpan] = []
  /// From a return that was surely done to the next delivery.
  var returned: [ReadySpan] = []
  /// The same returns by what shows them, if that is what somebody got instead, or an answer that
  /// the queue was empty: the message was ready while that was decided.
  var passedOver: [PassedOver] = []
  /// How many messages were surely back and came again.
  var cameAgain = 0

  /// A message that was back in the queue when its channel was answered something else.
  struct PassedOver: Sendable {
    var back: QueueRecord.Requeue
    var message: Int32
    /// Nobody can have been sent it before.
    var to: Int64
  }

  init(of period: CalmPeriod, in record: HistoryRecord) {
    for number in period.messages {
      let message = record.messages[Int(number)]
      guard message.isConfirmed, message.last >= 0 else { continue }
      var first = Int64.max
      record.holds(of: message) { first = min(first, record.sent($1)) }
      if message.confirmedAt < first {
        initial.append(ReadySpan(message: number, from: message.confirmedAt, to: first))
      }
    }
    for done in period.requeues {
      let (back, doneAt) = (
        record.holds[Int(done.hold)], record.requests[Int(done.request)].endedAt
      )
      guard doneAt < period.end else { continue }
      var next = Int64.max
      record.holds(of: record.messages[Int(back.message)]) { number, delivery in
        if number != done.hold, delivery.receivedAt >= back.endedAt {
          next = min(next, record.sent(delivery))
        }
      }
      if next < .max { cameAgain += 1 }
      if next < .max, doneAt < next {
        passedOver.append(PassedOver(back: done, message: back.message, to: next))
        returned.append(ReadySpan(message: back.message, from: doneAt, to: next))
      }
    }
  }
}
