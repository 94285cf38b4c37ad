import Environment
import Harness
import Operations

/// Finds a publisher that got no confirm while the cluster was calm.
///
/// The `progress` checker sees only the history, so it needs a long load, and cannot tell a stall
/// from an alarm. The simulator knows every reason to wait.
struct PublisherStalls {
  private struct Publisher {
    /// The open session, its last publish, and the last one that the broker has answered.
    var session: (id: SessionID, written: UInt64, answered: UInt64)?
    /// Since when the session has waited for an answer without getting any.
    var unansweredSince: Instant?
    /// The first publish since the last confirm.
    var unconfirmedSince: Instant?
    /// When the publishes since then failed.
    var failures: [Instant] = []
  }

  /// Longer than an election or a promotion between connected nodes, and shorter than the time for
  /// which a run waits for an unanswered publish.
  static let limit = Duration.seconds(12)
  /// Fewer failures do not show that a publisher kept trying.
  private static let fewestFailures = 3

  private let calm: CalmPeriods
  /// Whether a queue may be full, so that a nack is a proper answer.
  private let acceptsNacks: Bool
  private var publishers: [ClientID: Publisher] = [:]
  private var owners: [SessionID: ClientID] = [:]
  private var open: [OperationID: ClientID] = [:]

  init(calm: CalmPeriods, acceptsNacks: Bool) {
    self.calm = calm
    self.acceptsNacks = acceptsNacks
  }

  /// Describes the first stall; nil if there is none.
  mutating func first(in history: History) -> String? {
    for timed in history.events {
      // From here on a queue can be unavailable in a calm cluster, until it has its members again.
      if case .fault(let fault) = timed.event, let kind = FaultKind(rawValue: fault.name),
        kind.destroysData || kind.has(.changesMembers)
      {
        break
      }
      if let stall = observe(timed.event, at: timed.at) { return stall }
      guard timed.event == .phase(.done) else { continue }
      for client in history.header.clients {
        guard let since = publishers[client.id]?.unansweredSince,
          calm.longest(from: since, to: timed.at) >= Self.limit
        else { continue }
        return "publisher \(client.id) got no ack or nack on its open channel from \(since.words) "
          + "until the end of the run"
      }
      break
    }
    return nil
  }

  private mutating func observe(_ event: Event, at now: Instant) -> String? {
    switch event {
    case .sessionOpened(let opening):
      owners[opening.session] = opening.client
      publishers[opening.client, default: Publisher()].session = (opening.session, 0, 0)
      publishers[opening.client]?.unansweredSince = nil
    case .sessionLost(let session, _):
      update(ownerOf: session) { ($0.session, $0.unansweredSince) = (nil, nil) }
    case .invoked(let invocation):
      guard case .publish = invocation.action else { break }
      open[invocation.operation] = invocation.client
      let since = publishers[invocation.client]?.unconfirmedSince ?? now
      publishers[invocation.client, default: Publisher()].unconfirmedSince = since
    case .written(let written) where written.sequence > 0:
      update(ownerOf: written.session) { publisher in
        publisher.session?.written = written.sequence
        publisher.unansweredSince = publisher.unansweredSince ?? now
      }
    case .answered(let answer):
      let isProgress = answer.positive || acceptsNacks
      update(ownerOf: answer.session) { publisher in
        guard let session = publisher.session else { return }
        let answered = max(session.answered, answer.sequence)
        publisher.session?.answered = answered
        publisher.unansweredSince = answered < session.written ? now : nil
        if isProgress { (publisher.unconfirmedSince, publisher.failures) = (nil, []) }
      }
    case .completed(let operation, let outcome):
      guard let client = open.removeValue(forKey: operation) else { break }
      switch outcome {
      case .ok, .info(.closedInOrder): break
      case .info(.nacked) where acceptsNacks: break
      // A rollback: the session is open, and its publishes have no sequence numbers.
      case .fail(.notWritten) where publishers[client]?.session?.written == 0: break
      default: return fail(client, at: now)
      }
      publishers[client]?.unconfirmedSince = nil
      publishers[client]?.failures = []
    default: break
    }
    return nil
  }

  private mutating func update(ownerOf session: SessionID, _ change: (inout Publisher) -> Void) {
    guard let client = owners[session], publishers[client]?.session?.id == session else { return }
    change(&publishers[client, default: Publisher()])
  }

  private mutating func fail(_ client: ClientID, at now: Instant) -> String? {
    guard let since = publishers[client]?.unconfirmedSince else { return nil }
    publishers[client]?.failures.append(now)
    // Only the last stretch is looked at, so that each of these failures happened in the calm.
    let start = now + (Duration.zero - Self.limit)
    guard since <= start, calm.longest(from: start, to: now) >= Self.limit,
      let failures = publishers[client]?.failures.suffix(Self.fewestFailures),
      failures.count(where: { $0 >= start }) == Self.fewestFailures
    else { return nil }
    return "publisher \(client) got no confirm from \(since.words) to \(now.words), although it "
      + "kept publishing"
  }
}
