import Environment
import Harness
import Operations

/// Tracks the traffic of each queue, for checkers that compare the counts of an idle queue.
struct QueueActivity: Sendable {
  /// The traffic of one queue.
  struct Traffic: Sendable {
    var confirmed = 0
    var received = 0
    var lastMove: Instant?
  }

  /// A message that a client received from the queue at index `queue`.
  struct Arrival {
    let receipt: Receipt
    let queue: Int
    let needsAck: Bool
  }

  private struct OpenOperation: Sendable {
    var queue: Int
    var needsAck: Bool
  }

  /// How long a queue must be idle before its counts are compared.
  static let quiet = Duration.seconds(5)

  let index: HistoryIndex
  private(set) var queues: [Traffic]
  private(set) var lastSettlement: Instant?
  private var operations = OperationWindow<OpenOperation>()
  private var lag = HarnessLag()

  init(header: HistoryHeader) {
    index = HistoryIndex(header: header)
    queues = header.queues.map { _ in Traffic() }
  }

  /// Records an event and returns the message that it brought, if any.
  @inline(__always)
  mutating func observe(_ event: TimedEvent) throws(CheckerFailure) -> Arrival? {
    switch event.event {
    case .invoked(let invocation):
      let queue = try index.place(of: invocation.queue)
      let needsAck = if case .get = invocation.action { true } else { false }
      try operations.open(invocation.operation, OpenOperation(queue: queue, needsAck: needsAck))
      queues[queue].lastMove = event.at
    case .completed(let operation, let outcome):
      let open = try operations.close(operation)
      queues[open.queue].lastMove = event.at
      if outcome.isConfirmed { queues[open.queue].confirmed += 1 }
      guard case .ok(.message(let receipt)) = outcome else { break }
      queues[open.queue].received += 1
      return Arrival(receipt: receipt, queue: open.queue, needsAck: open.needsAck)
    case .delivered(let delivery):
      let queue = try index.place(of: delivery.queue)
      queues[queue].lastMove = event.at
      queues[queue].received += 1
      return Arrival(receipt: delivery.receipt, queue: queue, needsAck: true)
    case .settled: lastSettlement = event.at
    case .watched(let watch): lag.observe(watch, at: event.at)
    default: break
    }
    return nil
  }

  /// Why the harness may have missed traffic in the quiet period that ends at `end`, or nil.
  func lagDoubt(before end: Instant) -> String? {
    let start = Instant(nanoseconds: end.nanoseconds - Self.quiet.nanoseconds)
    return lag.doubt(from: start, to: end, unseen: Self.quiet)
  }

  /// The message count for the vacuity guard. A dead-letter queue may have no publishers, so its
  /// deliveries count too.
  func messageCount(of queue: Int) -> Int {
    let hasLetters = index.receivesDeadLetters(index.header.queues[queue].id)
    return queues[queue].confirmed + (hasLetters ? queues[queue].received : 0)
  }
}
