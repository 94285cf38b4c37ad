import Environment
package import Harness
package import Operations
import Record

/// Checks linearizability for as long as no dequeue of a history needs an ack.
///
/// Such a history, as Jepsen's, has no holds to reason about. `PolledQueueChecker` checks it while
/// it is read, in a third of the memory that a record would take.
package struct AcklessCheck: Sendable {
  /// So many dequeues without an ack, and no other, decide that a history has none.
  static let decidingTakes = 1_000

  private var checker: PolledQueueChecker?
  private var failure: CheckerFailure?
  private var takes = 0
  /// Whether it checks the history, whatever follows.
  package private(set) var isDecided: Bool

  package init(header: HistoryHeader, criteria: Criteria) {
    checker = PolledQueueChecker(header: header, criteria: criteria)
    isDecided = !criteria.rules.usesSpecification(for: header)
  }

  package mutating func observe(_ events: Span<TimedEvent>) {
    for place in events.indices where !isDecided && checker != nil {
      decide(by: events[place].event)
    }
    guard failure == nil else { return }
    do { try checker?.observe(events) } catch { failure = error }
  }

  /// Nil if the history has acks.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport? {
    if let failure, checker != nil { throw failure }
    return try checker?.conclude()
  }

  private mutating func decide(by event: Event) {
    if case .delivered = event { checker = nil }
    guard case .invoked(let invocation) = event else { return }
    switch invocation.action {
    case .take, .drain:
      takes += 1
      isDecided = takes == Self.decidingTakes
    case .get, .consume, .cancel: checker = nil
    case .publish: break
    }
  }
}

extension HistoryRecord {
  /// Whether `AcklessCheck` leaves the history to the specification.
  var needsSpecification: Bool {
    criteria.rules.usesSpecification(for: header)
      && (holds.first?.isPushed == true
        || requests.prefix(AcklessCheck.decidingTakes).contains {
          ![.take, .drain].contains($0.kind)
        })
  }
}
