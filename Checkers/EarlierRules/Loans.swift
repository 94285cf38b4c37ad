import Environment
import Harness
import Operations

/// A message that a get brought, by its queue and its number there, and what became of it.
struct Loan: Sendable {
  var queue: Int
  var number: Int32
  var end = QueueOperations.LoanEnd.unknown
}

/// What one session got and did not take for good, by delivery tag, so that what excuses a message
/// from coming again is what happened to that message.
struct SessionLoans: Sendable {
  /// A message that was settled, of which the queue need not know yet.
  private struct Settled: Sendable {
    var loan: Loan
    var at: Instant
    var isFinal: Bool
  }

  private var held = OpenNumbers<Loan>()
  /// In the order of the settlements.
  private var settled: [Settled] = []
  /// So many of them the queues had before they answered the same channel.
  private var passed = 0
  private var receivedAt = Instant(nanoseconds: .min)

  /// Notes what a get brought; false if its tag says nothing, because tags grow within a session.
  mutating func lend(_ loan: Int32, of queue: Int, tag: UInt64, at: Instant) -> Bool {
    receivedAt = at
    guard tag > held.highest else { return false }
    held.add(tag, Loan(queue: queue, number: loan))
    return true
  }

  /// Takes a settlement; calls `body` with each message that was given back.
  mutating func settle(_ settlement: Settlement, at: Instant, _ body: (Loan) -> Void) {
    while var loan = held.close(settlement.tag, multiple: settlement.multiple) {
      settled.append(Settled(loan: loan, at: at, isFinal: settlement.kind.isFinal))
      if settlement.kind.isFinal { continue }
      // Events of one instant may have happened in either order.
      loan.end = receivedAt < at ? .givenBack : .unknown
      body(loan)
    }
  }

  /// A queue answered what went to it at an instant, on the same channel as earlier settlements:
  /// the session was alive at the broker after these. A proof of emptiness does not say that.
  /// Calls `body` with each of those messages once.
  mutating func pass(askedAt: Instant, of queue: Int, _ body: (Loan) -> Void) {
    while passed < settled.count, settled[passed].loan.queue == queue,
      settled[passed].at < askedAt
    {
      body(settled[passed].loan)
      passed += 1
    }
  }

  /// Takes out the acks that the queues had, which only a failure of a queue can undo.
  mutating func takeProvenAcks() -> [Loan] {
    let proven = settled[..<passed]
    let requeued = proven.filter { !$0.isFinal }
    settled.replaceSubrange(..<passed, with: requeued)
    passed = requeued.count
    return proven.filter(\.isFinal).map(\.loan)
  }

  /// The session is lost; calls `body` with each message that may go back with it, and may have
  /// long before its client learnt of that. Settlements that the queues had are lost only with
  /// their brokers.
  mutating func lose(isDisturbed: Bool, _ body: (Loan) -> Void) {
    while let loan = held.close(0, multiple: true) { body(loan) }
    for message in settled[(isDisturbed ? 0 : passed)...] { body(message.loan) }
    settled = []
    passed = 0
  }
}
