import Environment
import Harness
import Judging
import Operations

/// The signs of `use-during-delete`: a request failed or got no answer while its quorum queue was
/// being deleted.
struct DeleteErrors {
  /// How a channel reports, to its client or in a crash, that a quorum queue's members are gone.
  private static let goneInErrors = ["failed consuming from quorum", "Cannot get a message from"]
  private static let goneInCrashes = [
    "{register_enqueuer,", "{rabbit_quorum_queue,consume,", "{case_clause,{error,noproc}}",
    "{case_clause,{error,shutdown}}", "{case_clause,{error,{shutdown,delete}}}",
    "{rabbit_channel,consumer_monitor,",
  ]
  private static let clockSkew = Duration.seconds(2)

  /// When the queue was being deleted.
  let periods: [ClosedRange<Instant>]
  /// In the order of its times.
  let log: [BugEvidence.LogLine]

  /// For a crash that names no queue.
  var hasCrash: Bool { log.contains { isDuringDelete($0.at) && Self.reportsGoneQueue($0) } }

  /// Whether a delete explains the internal error of a client on this node.
  func explain(_ error: Witness, on node: NodeID?, of queue: String) -> Bool {
    let near = error.to.earlier(by: Self.clockSkew)...error.to + Self.clockSkew
    let first = log.firstPlace { $0.at < near.lowerBound }
    let lines = log[first...].prefix { $0.at <= near.upperBound }.filter { $0.node == node }
    if isDuringDelete(error.to) {
      return Self.goneInErrors.contains { error.text.contains($0) }
        || lines.contains(where: Self.reportsGoneQueue)
    }
    // A connection can report the crash of its channel much later, and logs it again then.
    return periods.contains { $0.upperBound <= error.to }
      && lines.contains { $0.line.contains("{shutdown,delete}") }
      && lines.contains { $0.line.contains("_\(queue)'") }
  }

  /// Whether a violation of the confirm protocol is a publish that a delete left unanswered.
  func explain(skipped: Witness) -> Bool {
    skipped.isUnansweredPublish && isDuringDelete(skipped.from)
  }

  /// Whether a publisher's stall began during a delete, or a starved consumer last subscribed then.
  func explain(stall: Witness, in events: [TimedEvent]) -> Bool {
    if stall.symptom == .noConfirms { return isDuringDelete(stall.from) }
    let subscription = events.last { timed in
      guard case .invoked(let call) = timed.event, case .consume = call.action else { return false }
      return call.client == stall.client && timed.at <= stall.to
    }
    return subscription.map { isDuringDelete($0.at) } == true
  }

  private func isDuringDelete(_ instant: Instant) -> Bool {
    periods.contains { $0.contains(instant) }
  }

  private static func reportsGoneQueue(_ entry: BugEvidence.LogLine) -> Bool {
    goneInCrashes.contains { entry.line.contains($0) }
  }
}

extension Witness {
  /// Of a violation of the confirm protocol.
  var isUnansweredPublish: Bool { text.contains("never acked or nacked") }
}
