import Harness
package import Operations

extension SureLosses {
  /// Of what the losses consist, where that is not that nobody ever got them: `10 never delivered;
  /// 2 delivered, then gone`; empty if there is nothing to say.
  package var kinds: String {
    if total == undelivered { return "" }
    let parts = [
      (undelivered, "never delivered"), (givenBack, "delivered, then gone"),
      (deadLetters, "missing from the dead-letter queue"),
    ]
    return parts.filter { $0.0 > 0 }.map { "\(Readable.count($0.0)) \($0.1)" }
      .joined(separator: "; ")
  }
}

extension QueueResult {
  /// What the queue surely lost; nil if nobody measured it.
  package var losses: SureLosses? {
    guard let undelivered = count(.lost), let confirmed = count(.confirmed) else { return nil }
    var losses = SureLosses()
    losses.undelivered = undelivered
    losses.givenBack = count(.droppedUnacknowledged) ?? 0
    losses.deadLetters = count(.lostDeadLetter) ?? 0
    losses.confirmed = confirmed
    losses.open = unaccounted
    return losses
  }

  /// Confirmed messages whose fate is open. Earlier results do not tell them from those that were
  /// not confirmed; then all may be.
  package var openConfirmed: Int { count(.undrainedConfirmed) ?? count(.undrained) ?? 0 }

  /// Messages whose fate is open and that nobody confirmed, so that nothing was promised of them.
  package var openUnconfirmed: Int { (count(.undrained) ?? 0) - openConfirmed }
}

extension RunResult {
  /// What all queues of a kind surely lost; nil if there is none, or nobody measured one of them.
  package func losses(of kind: QueueKind) -> SureLosses? {
    let queues = queues(of: kind)
    return queues.isEmpty ? nil : QueueTypeResult(kind: kind, queues: queues).losses
  }

  /// Why the run cannot say that its queues of a kind lost no more than was seen to be lost; nil if
  /// it can.
  ///
  /// What was surely lost was lost, whatever else is open. That nothing else was needs a run that
  /// lacks nothing, and of each queue to which messages were confirmed that at-least-once was put
  /// to the test and that no confirmed message is open.
  package func doubtAboutMoreLosses(of kind: QueueKind) -> String? {
    let confirming = queues(of: kind).filter { $0.count(.confirmed) ?? 0 > 0 }
    if confirming.isEmpty { return "nothing was confirmed" }
    return confirming.lazy.compactMap { doubtAboutMoreLosses(of: $0) }.first
  }

  /// The same of one queue.
  package func doubtAboutMoreLosses(of queue: QueueResult) -> String? {
    if let shortcoming = judgement.shortcomings.first { return shortcoming }
    // Results from before rules 3 do not count routed messages.
    if queue.violates(.routing), queue.losses?.total == 0 { return "binding-routes was violated" }
    if case .unknown(let reason)? = queue.finding(.routing)?.judgement {
      return "binding-routes is unknown, since \(reason)"
    }
    let promise = Guarantee.atLeastOnce.rawValue
    switch judgement.judgement(of: .atLeastOnce, for: queue) {
    case .held: return nil
    case .violated:
      if queue.unaccounted == 0 { return nil }
      return Readable.counted(queue.unaccounted, "confirmed message is", "confirmed messages are")
        + " unaccounted"
    case .unknown(let reason): return "\(promise) is unknown, since \(reason)"
    // An application's queues are tested together, so one of them may have had few messages.
    case .notExercised where judgement.application != nil && judgement.doubts.isEmpty: return nil
    case .notExercised(let reason): return "\(promise) was not tested, since \(reason)"
    case nil: return "\(promise) was not checked"
    }
  }
}

extension RunLosses {
  /// What a run says of its queues of a kind: sure losses in any case, and none only if it can say
  /// so; nil if it cannot tell.
  package init?(_ run: RunResult, _ kind: QueueKind) {
    guard let losses = run.losses(of: kind) else { return nil }
    if losses.total == 0, run.doubtAboutMoreLosses(of: kind) != nil { return nil }
    self.init(lost: losses.total, confirmed: losses.confirmed)
  }
}
