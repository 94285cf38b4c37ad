package import Harness
import Operations

/// The figures that reports know, in the order in which they are shown.
package enum MeasureCatalogue {
  /// What summaries, series and assessments show besides loss, duplicates and latency.
  package static let keyFigures: [MeasureName] = [.longestUnavailability]
  /// Figures that released results lack, so that `stoat verify` does not miss them there. One that
  /// counts violations needs a `CheckerCorrection` instead.
  package static let laterFigures: [MeasureName] = []

  /// The figures that every history has, one row for each name.
  package static let all: [ReportedMeasure] =
    fates + anomalies + redeliveries + answers + times

  private static let fates: [ReportedMeasure] = [
    ReportedMeasure(.attempts, meaning: "messages that publishers tried to publish"),
    ReportedMeasure(
      .confirmed,
      meaning: "the publisher received a confirm; a routed message counts once per queue"),
    ReportedMeasure(
      .lateConfirms, "confirmed late", shown: .whenAny,
      meaning: "confirms that arrived after the publish had timed out; they count as confirmed"),
    ReportedMeasure(.delivered, meaning: "confirmed and received by a consumer at least once"),
    ReportedMeasure(
      .lost, concern: .grave,
      meaning: "confirmed, but gone without being consumed; the total of all kinds of loss"),
    ReportedMeasure(
      .unaccounted, concern: .notable, shown: .whenAny,
      meaning: "confirmed, and not known to be delivered, dropped or lost; this includes drops "
        + "without evidence, and keeps a run from being valid"),
    ReportedMeasure(
      .undecidedCopies, "undecided routed copies", shown: .whenAny,
      meaning:
        "routed messages that did not reach a queue whose binding was uncertain, or that may "
        + "have been out of reach; they are neither lost nor dropped, and do not affect the verdict"
    ),
    ReportedMeasure(
      .deadLettered, "dead-lettered", shown: .whenAny,
      meaning: "confirmed and received only from the dead-letter queue"),
    ReportedMeasure(
      .recovered, "unconfirmed but delivered", meaning: "received without a confirm (allowed)"),
    ReportedMeasure(
      .vanished, "unconfirmed and undelivered",
      meaning: "nacked or unanswered, and never received (allowed; not a loss)"),
    ReportedMeasure(.refused, "not sent", meaning: "the publish failed before anything was sent"),
    ReportedMeasure(.returned, meaning: "returned by the broker as unroutable"),
    ReportedMeasure(
      .undrained, concern: .notable,
      meaning: "sent and not received; the outcome is unknown, because the queue was not "
        + "confirmed empty or an indeterminate operation may have taken the message"),
    ReportedMeasure(
      .undrainedConfirmed, "undrained and confirmed", concern: .notable, shown: .whenAny,
      meaning: "undrained messages that the broker had confirmed; these may be lost"),
    ReportedMeasure(
      .doubtful, "indeterminate", shown: .detail,
      meaning: "nacked or unanswered, so the publish may or may not have taken effect"),
    ReportedMeasure(
      .droppedByPolicy, "dropped by policy", shown: .whenAny,
      meaning: "confirmed and gone without an ack, which the queue's limits, its dead-lettering "
        + "or its routing can explain (allowed with evidence, otherwise also unaccounted)"),
    ReportedMeasure(
      .lostByClientChoice, "lost by client choice", concern: .notable, shown: .whenAny,
      meaning: "confirmed and gone, which automatic acks, transient messages or queues, or the "
        + "deletion of the queue can explain (allowed with evidence, otherwise also unaccounted)"),
    ReportedMeasure(
      .droppedAfterDelivery, "dropped after a delivery", shown: .whenAny,
      meaning: "dropped by policy or lost by client choice after a consumer had received it; not "
        + "counted as delivered"),
    ReportedMeasure(
      .resent, shown: .whenAny, meaning: "publishes that repeated an unconfirmed publish"),
    ReportedMeasure(
      .duplicatedByResend, "duplicated by a resend", shown: .whenAny,
      meaning: "messages of which consumers received more than one publish attempt (allowed)"),
  ]

  private static let anomalies: [ReportedMeasure] = [
    ReportedMeasure(
      .unflagged, "missing redelivered flag", concern: .grave,
      meaning: "delivered again without the redelivered flag"),
    ReportedMeasure(
      .redelivered, meaning: "delivered more than once, with the redelivered flag set (allowed)"),
    ReportedMeasure(
      .undecided, "undecided duplicates", concern: .notable, shown: .whenAny,
      meaning: "delivered again without the redelivered flag, but possibly sent before the other "
        + "delivery"),
    ReportedMeasure(
      .flaggedFirstDeliveries, "first delivery, redelivered set", concern: .notable,
      shown: .whenAny,
      meaning: "first received with the redelivered flag set: an earlier delivery was never "
        + "read, or the flag is wrong"),
    ReportedMeasure(
      .unreturned, "requeued and undrained", concern: .notable, shown: .whenAny,
      meaning: "confirmed and requeued, then neither delivered again nor known to be gone"),
    ReportedMeasure(
      .phantom, "phantoms", concern: .grave, meaning: "delivered, but never published"),
    ReportedMeasure(
      .corrupt, concern: .grave, shown: .whenAny,
      meaning: "delivered with a body or properties that differ from what was published"),
    ReportedMeasure(
      .outOfOrder, "out of order", concern: .notable,
      meaning: "first deliveries that overtook an earlier message of the same publisher"),
    ReportedMeasure(
      .overlappingHolds, "overlapping holds", concern: .notable, shown: .whenAny,
      meaning: "two consumers held the same message at the same time"),
    ReportedMeasure(
      .deliveredAfterAck, "delivered after ack", concern: .notable, shown: .whenAny,
      meaning: "delivered again after a consumer had acknowledged it"),
    ReportedMeasure(
      .failedYetDelivered, "failed but delivered", concern: .grave, shown: .whenAny,
      meaning: "delivered, although its publish definitely failed"),
    ReportedMeasure(
      .resurrected, concern: .grave, shown: .whenAny,
      meaning: "delivered again after it was acked and the queue was confirmed empty"),
    ReportedMeasure(
      .droppedUnacknowledged, "delivered, then gone", concern: .grave, shown: .whenAny,
      meaning: "confirmed and delivered, but then missing from a stream, or from a queue that "
        + "never got an ack"),
    ReportedMeasure(
      .lostDeadLetter, "missing from the dead-letter queue", concern: .grave, shown: .whenAny,
      meaning: "rejected by a consumer and never received as a dead letter"),
    ReportedMeasure(
      .deadLetteredAgain, "dead-lettered again", concern: .notable, shown: .whenAny,
      meaning: "received as a dead letter more than once, without the redelivered flag"),
    ReportedMeasure(
      .deadLettersIn, "dead letters in", shown: .detail,
      meaning: "messages of other queues that were received here as dead letters"),
    ReportedMeasure(
      .deadLettersOut, "dead letters out", shown: .detail,
      meaning: "messages of this queue that were received elsewhere as dead letters"),
    ReportedMeasure(
      .overPrefetch, "over prefetch", concern: .notable, shown: .whenAny,
      meaning: "times at which a consumer held more than its prefetch allows"),
    ReportedMeasure(.deliveries, shown: .detail, meaning: "everything that consumers received"),
    ReportedMeasure(
      .firstDeliveries, "first deliveries", shown: .detail,
      meaning: "deliveries that were the first of their message"),
    ReportedMeasure(.duplicated, shown: .detail, meaning: "messages delivered more than once"),
    ReportedMeasure(
      .repeats, "duplicate deliveries", shown: .detail,
      meaning: "all deliveries after the first delivery of a message"),
    ReportedMeasure(
      .flaggedRepeats, "duplicates, redelivered flag set", shown: .detail,
      meaning: "duplicate deliveries with the redelivered flag set"),
    ReportedMeasure(
      .unflaggedRepeats, "duplicates, no redelivered flag", shown: .detail,
      meaning: "duplicate deliveries that definitely needed the redelivered flag and lacked it"),
    ReportedMeasure(
      .possibleOverlaps, "possible overlaps", shown: .detail,
      meaning: "pairs of consumers that may have held the same message at the same time"),
    ReportedMeasure(
      .takenInDoubt, "indeterminate removals", shown: .whenAny,
      meaning: "dequeues and drains that may have removed messages without reporting them"),
    ReportedMeasure(
      .refutedProofs, "false empty states", concern: .notable, shown: .whenAny,
      meaning: "times a message arrived after the queue was confirmed empty"),
  ]

  private static let redeliveries: [ReportedMeasure] = [
    ReportedMeasure(.effects, shown: .detail, meaning: "messages with an acked delivery"),
    ReportedMeasure(
      .ackedAgain, "acked again", shown: .detail,
      meaning: "messages with several acked deliveries (allowed; consumers must deduplicate)"),
    ReportedMeasure(
      .mostAcks, "most acks", shown: .detail, meaning: "the most acked deliveries of a message"),
    ReportedMeasure(
      .effectsAfterSettledAck, "effects after settled ack", concern: .grave, shown: .whenAny,
      meaning: "acked deliveries that were sent after an earlier ack was settled"),
    ReportedMeasure(
      .emptyAnswers, "empty answers", shown: .detail,
      meaning: "gets, takes and drains that found the queue empty"),
    ReportedMeasure(
      .overtakingDeliveries, "overtaking deliveries", shown: .whenAny,
      meaning: "deliveries that definitely overtook an older ready message"),
    ReportedMeasure(
      .overtaken, shown: .detail, meaning: "messages that were definitely overtaken while ready"),
    ReportedMeasure(
      .mostOvertaken, "most overtaken", shown: .whenAny,
      meaning: "the most messages that one delivery overtook, at least"),
  ]

  private static let answers: [ReportedMeasure] = [
    ReportedMeasure(
      .answeredDequeues, "answered dequeues", shown: .detail,
      meaning: "gets and takes that returned a message or found the queue empty"),
    ReportedMeasure(
      .dequeuesInDoubt, "indeterminate dequeues", shown: .detail,
      meaning: "gets and takes with an unknown outcome"),
    ReportedMeasure(
      .drainsInDoubt, "indeterminate drains", shown: .detail,
      meaning: "drains with an unknown outcome"),
    ReportedMeasure(.answers, shown: .detail, meaning: "acks and nacks that publishers received"),
    ReportedMeasure(
      .multipleAnswers, "multiple answers", shown: .detail,
      meaning: "confirms that answered several publishes at once"),
    ReportedMeasure(
      .nacked, shown: .whenAny, meaning: "publishes that the broker answered with basic.nack"),
    ReportedMeasure(.returns, shown: .detail, meaning: "messages returned as unroutable"),
    ReportedMeasure(.unanswered, shown: .detail, meaning: "publishes that never got an answer"),
    ReportedMeasure(
      .mostWaiting, "largest backlog", shown: .detail,
      meaning: "the most messages that were confirmed and not yet received at one time"),
  ]

  private static let times: [ReportedMeasure] = [
    ReportedMeasure(
      .longestUnavailability, "longest outage", unit: .time,
      meaning: "longest time in which publishers kept trying and nothing was confirmed"),
    ReportedMeasure(
      .longestWithoutKept, "outage ignoring lost confirms", unit: .time,
      shown: .whereItDiffers(from: .longestUnavailability),
      meaning: "longest outage, ignoring confirms of lost messages"),
  ]
}

extension MeasureCatalogue {
  private static let rows = Dictionary(
    all.map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })

  /// The rows beneath `lost`, which add up to it.
  package static var lossKinds: [ReportedMeasure] {
    let undelivered = ReportedMeasure(
      .lost, "never delivered", concern: .grave, shown: .whenAny,
      meaning: "confirmed, but no consumer received it, and the queue was confirmed empty")
    let others: [MeasureName] = [.droppedUnacknowledged, .lostDeadLetter]
    let kinds: [ReportedMeasure] = [undelivered] + others.map { measure($0) }
    return kinds.map { kind in
      var row = kind
      row.isLossKind = true
      return row
    }
  }

  /// The row of a figure of the whole queue.
  package static func measure(_ name: MeasureName) -> ReportedMeasure {
    rows[.whole(name)] ?? ReportedMeasure(name, meaning: "")
  }

  /// The row of a figure; nil if nothing is known of it.
  ///
  /// A figure of one node is shown only if it is a time.
  package static func measure(_ key: MeasureKey) -> ReportedMeasure? {
    switch key {
    case .whole(let name): measure(name)
    case .node(let name, let node): of(measure(name), key, node)
    case .recovery(let restoration, let fault, let node):
      node.map { of(recovery(restoration, fault), key, $0) } ?? recovery(restoration, fault)
    case .log(let pattern):
      ReportedMeasure(
        key, "log: \(pattern)", shown: .detail,
        meaning: "matching lines in the logs of all nodes; the same for every queue")
    case .other: rows[key]
    }
  }

  /// The row of a time for the clients of one node.
  private static func of(
    _ whole: ReportedMeasure, _ key: MeasureKey, _ node: NodeID
  ) -> ReportedMeasure? {
    guard whole.unit == .time else { return nil }
    return ReportedMeasure(
      key, "\(whole.label), \(node)", longLabel: "\(whole.longLabel), \(node)", unit: .time,
      shown: .detail,
      meaning: "\(whole.meaning); publishers connected to \(node) only")
  }

  private static func recovery(_ restoration: Restoration, _ fault: FaultID) -> ReportedMeasure {
    let what: (label: String, meaning: String) =
      switch restoration {
      case .heal: ("heal", "the heal of the network")
      case .start: ("restart", "the start of the killed node")
      case .resume: ("resume", "the resume of the paused node")
      }
    return ReportedMeasure(
      .recovery(restoration, fault, node: nil), "recovery after \(what.label)",
      longLabel: "recovery after \(what.label) (fault \(fault))", unit: .time,
      meaning: "from \(what.meaning) to the first confirm of a publish that began later; not "
        + "interrupted: no publisher waited a second for a confirm; not during load: did not "
        + "recover before the load ended")
  }
}
