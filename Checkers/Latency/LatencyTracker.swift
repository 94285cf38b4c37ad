package import Environment
package import Operations

/// Measures how long each queue took to confirm and to deliver its messages.
///
/// Both times count from the intended time of the publish, so a client that was held up cannot hide
/// a delay. Memory is proportional to the messages that were published and not yet delivered.
package struct LatencyTracker: Sendable {
  /// The times of one queue.
  package struct Times: Sendable {
    /// From publish to confirm.
    package var confirm = LatencyHistogram()
    /// From publish to the first delivery.
    package var endToEnd = LatencyHistogram()
    /// Publishes that were sent and got neither a confirm nor a nack.
    package var unanswered = 0
  }

  private struct Publish: Sendable {
    var queue: Int32
    var at: Instant

    /// Saturates at the range of `Int64`.
    func nanoseconds(until end: Instant) -> Int64 {
      let (time, overflow) = end.nanoseconds.subtractingReportingOverflow(at.nanoseconds)
      return overflow ? (end < at ? .min : .max) : time
    }
  }

  /// By the number of the queue.
  private var queues: [Times]
  private var unconfirmed = OperationWindow<(publish: Publish, message: MessageID)>()
  /// The unanswered publishes, which may still be confirmed.
  private var overdue: [MessageID: Publish] = [:]
  /// For each client, by the sequence number of its messages.
  private var undelivered: [OperationWindow<Publish>]

  package init(header: HistoryHeader) {
    queues = Array(repeating: Times(), count: header.queues.count)
    undelivered = Array(repeating: OperationWindow(), count: header.clients.count)
  }

  package func times(of queue: QueueID) -> Times? {
    queue.rawValue < queues.count ? queues[Int(queue.rawValue)] : nil
  }

  /// Takes the next events. Malformed ones are skipped, because the checkers report them.
  package mutating func observe(_ events: Span<TimedEvent>) {
    for index in events.indices {
      let at = events[index].at
      switch events[index].event {
      case .invoked(let invocation): invoke(invocation, at: at)
      case .completed(let operation, let outcome): complete(operation, outcome, at: at)
      case .delivered(let delivery): receive(delivery.receipt.message, at: at)
      default: break
      }
    }
  }

  /// Takes the confirms that came after their deadlines, once all events are observed.
  package mutating func confirm(late confirms: [LateConfirm]) {
    for confirm in confirms {
      guard let publish = overdue.removeValue(forKey: confirm.message) else { continue }
      queues[Int(publish.queue)].unanswered -= 1
      queues[Int(publish.queue)].confirm.record(nanoseconds: publish.nanoseconds(until: confirm.at))
    }
  }

  private mutating func invoke(_ invocation: Invocation, at: Instant) {
    guard case .publish(let message) = invocation.action, invocation.queue.rawValue < queues.count
    else { return }
    let publish = Publish(
      queue: Int32(invocation.queue.rawValue),
      at: invocation.lateMilliseconds == 0 ? at : at + (.zero - invocation.late))
    try? unconfirmed.open(invocation.operation, (publish, message))
    let client = Int(message.client.rawValue)
    guard client < undelivered.count else { return }
    try? undelivered[client].open(OperationID(message.sequence), publish)
  }

  private mutating func complete(_ operation: OperationID, _ outcome: Outcome, at: Instant) {
    if case .ok(.message(let receipt)) = outcome { return receive(receipt.message, at: at) }
    guard unconfirmed[operation] != nil, let (publish, message) = try? unconfirmed.close(operation)
    else {
      return
    }
    switch outcome {
    case .ok: queues[Int(publish.queue)].confirm.record(nanoseconds: publish.nanoseconds(until: at))
    case .info(.nacked), .fail: break
    case .info:
      queues[Int(publish.queue)].unanswered += 1
      overdue[message] = publish
    }
  }

  private mutating func receive(_ message: MessageID, at: Instant) {
    let (client, key) = (Int(message.client.rawValue), OperationID(message.sequence))
    guard client < undelivered.count, undelivered[client][key] != nil,
      let publish = try? undelivered[client].close(key)
    else { return }
    queues[Int(publish.queue)].endToEnd.record(nanoseconds: publish.nanoseconds(until: at))
  }
}
