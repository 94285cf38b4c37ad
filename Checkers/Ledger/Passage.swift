import Environment
import Record

/// What consumers did with a message in one queue.
struct MessageCopy {
  /// `.max` if it was not delivered.
  private(set) var firstSeenAt = Int64.max
  private(set) var lastSeenAt = Int64.min
  private(set) var isHeld = false
  private(set) var isAcked = false
  /// The first ack or discard.
  private(set) var finish: Hold?
  /// When it was last requeued, or lost with its session.
  private(set) var returnedAt: Int64?

  init(_ message: MessageRecord, in record: HistoryRecord) {
    record.holds(of: message) { _, hold in
      (firstSeenAt, lastSeenAt) = (hold.receivedAt, max(lastSeenAt, hold.receivedAt))
      if hold.end == .held { isHeld = true }
      if hold.isEffect { isAcked = true }
      if hold.isAcked, hold.endPosition <= finish?.endPosition ?? .max { finish = hold }
      guard hold.end == .requeued || hold.end == .abandoned && !hold.isOnLostSession else { return }
      let end = hold.end == .requeued ? hold.endedAt : record.sessions[Int(hold.session)].lostAt
      returnedAt = max(returnedAt ?? .min, end ?? .min)
    }
  }

  var isSeen: Bool { firstSeenAt < .max }
}

/// A published message on its way through its queue and the dead-letter queues behind that.
struct Passage {
  let published: MessageRecord
  /// Whether it was confirmed, however late.
  let isConfirmed: Bool
  /// When its publish ended; nil if it did not.
  let endedAt: Int64?
  /// The queues, from the one to which it was published.
  let path: [Int]
  /// By element of `path`; nil if it was not delivered from there.
  let copies: [MessageCopy?]

  init(_ number: Int32, confirmedLateAt late: Int64?, in record: HistoryRecord) {
    let message = record.messages[Int(number)]
    published = message
    isConfirmed = message.isConfirmed || late != nil
    endedAt = message.outcome == .pending ? nil : message.rounded(late ?? message.endedAt)
    path = record.routes[Int(message.queue)]
    copies = path.indices.map { hop in
      let copy = hop == 0 ? number : record.letter(of: number, hop: hop)
      return copy.map { MessageCopy(record.messages[Int($0)], in: record) }.flatMap {
        $0.isSeen ? $0 : nil
      }
    }
  }

  /// The last queue on its way from which it was delivered.
  var lastHop: Int? { copies.lastIndex { $0 != nil } }
  var isHeld: Bool { copies.contains { $0?.isHeld == true } }
  var isAcked: Bool { copies.contains { $0?.isAcked == true } }

  /// When the queues on its way had been confirmed empty, one after the other, after everything
  /// that is known of it; nil if they were not.
  func goneAt(by ledgers: [QueueLedger]) -> Int64? {
    var bound = endedAt ?? published.invokedAt
    for (place, copy) in zip(path, copies) {
      let activity = max(copy?.lastSeenAt ?? .min, copy?.finish?.endedAt ?? .min)
      guard let proof = ledgers[place].proofs.first(after: max(bound, activity)) else { return nil }
      bound = proof - 1
    }
    return bound + 1
  }
}

extension MessageRecord {
  /// An instant rounded up to whole microseconds after the publish, as stored results have it.
  func rounded(_ instant: Int64) -> Int64 {
    let (elapsed, overflow) = instant.subtractingReportingOverflow(invokedAt)
    guard !overflow, elapsed > 0, instant < .max - 1_000 else { return max(instant, invokedAt) }
    return instant + (1_000 - elapsed % 1_000) % 1_000
  }
}
