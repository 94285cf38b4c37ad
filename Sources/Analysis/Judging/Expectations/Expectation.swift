import Environment
package import Harness
package import Operations

/// What somebody knows about the outcome of a run beforehand: `--expect`.
///
///     let expectation = try Expectation(parsing: "mirrored:lost>0 quorum:valid")
///     let isMet = expectation.outcomes(for: result).allSatisfy(\.isMet)
///
/// Terms are separated by spaces; all have to be met:
/// - `KIND:MEASURE OP VALUE`, where KIND is a kind of queue, OP one of `>` `>=` `<` `<=` `=` `!=`,
///   and VALUE a whole number or a duration such as `7.5s`;
/// - `KIND:LATENCY OP DURATION`, as in `quorum:p99<100ms`;
/// - `KIND:GUARANTEE=JUDGEMENT`, with `held`, `violated`, `unknown` or `not-exercised`;
/// - `KIND:VERDICT`, `run:VERDICT` or `control:VERDICT`, with `valid`, `invalid` or `unknown`.
///
/// Several queues of a kind count together: counts are added, the longest time, the worst verdict
/// and the worst judgement count. `lost` is all that was surely lost, however.
///
/// What says that nothing bad happened, or no more than so much, is met only with its evidence: the
/// run lacks nothing, and what could have shown the opposite was put to the test.
package struct Expectation: Hashable, Sendable {
  /// The terms; at least one.
  package var terms: [ExpectationTerm]

  /// The terms as they were written.
  package var text: String { terms.map(\.text).joined(separator: " ") }

  /// How each term fared, in order.
  package func outcomes(for result: CompareResult) -> [ExpectationOutcome] {
    terms.map { $0.outcome(for: result) }
  }
}

/// One condition of an expectation.
package struct ExpectationTerm: Hashable, Sendable {
  /// What a term is about.
  package enum Subject: Hashable, Sendable {
    /// The queues of a kind, in the run with faults.
    case kind(QueueKind)
    /// The run with faults.
    case run
    /// The control run.
    case control
  }

  /// What a term demands.
  package enum Demand: Hashable, Sendable {
    /// This verdict.
    case verdict(Verdict)
    /// That this is the judgement of a guarantee: its name, with a hyphen for each space.
    case judgement(Guarantee, String)
    /// A measure that stands in this relation to a value: a count, or nanoseconds.
    case measure(MeasureKey, Relation, Int64)
    /// A latency percentile that stands in this relation to a time.
    case latency(LatencyFigure, Relation, Duration)
  }

  /// A comparison.
  package enum Relation: String, Hashable, Sendable, CaseIterable {
    /// Greater.
    case more = ">"
    /// Greater or equal.
    case atLeast = ">="
    /// Less.
    case less = "<"
    /// Less or equal.
    case atMost = "<="
    /// Equal.
    case equal = "="
    /// Different.
    case different = "!="

    /// Whether it says that there was no more, so that it is met only by what can tell.
    package var isUpperBound: Bool { self != .more && self != .atLeast }

    /// Whether `a` stands in the relation to `b`.
    package func holds(_ a: Int64, _ b: Int64) -> Bool {
      switch self {
      case .more: a > b
      case .atLeast: a >= b
      case .less: a < b
      case .atMost: a <= b
      case .equal: a == b
      case .different: a != b
      }
    }
  }

  /// The term as it was written.
  package var text: String
  /// What it is about.
  package var subject: Subject
  /// What it demands.
  package var demand: Demand
  /// Earlier releases accepted a limit on a time only if the run had tested the plan's outage
  /// limit. Terms that they recorded as not met keep that rule, so that their results still open.
  var needsPlanLimit = false
}

/// How one term of an expectation fared.
package struct ExpectationOutcome: Hashable, Sendable {
  /// The term as it was written.
  package var term: String
  /// Whether it was met; what is missing does not meet anything.
  package var isMet: Bool
  /// What was found instead or indeed, for people.
  package var actual: String

  /// One line for people.
  package var line: String {
    "\(isMet ? "met" : "NOT met"): \(term) (\(actual))"
  }
}

extension ExpectationTerm {
  /// How the term fares with a result.
  func outcome(for result: CompareResult) -> ExpectationOutcome {
    switch (subject, demand) {
    case (.run, .verdict(let wanted)): compare(result.run.verdict, wanted)
    case (.control, .verdict(let wanted)):
      if let control = result.control {
        compare(control.verdict, wanted)
      } else {
        missing("there was no control run")
      }
    case (.kind(let kind), _): outcome(for: result.run, kind: kind, rules: result.rules)
    case (.run, _), (.control, _): missing("measures and guarantees need a queue type")
    }
  }

  private func outcome(for run: RunResult, kind: QueueKind, rules: RulesVersion)
    -> ExpectationOutcome
  {
    let queues = run.queues(of: kind)
    guard let worst = queues.map(\.verdict).max() else {
      return missing("the run had no \(kind.displayName) queue")
    }
    switch demand {
    case .verdict(let wanted): return verdict(worst, of: run, wanted)
    case .judgement(let guarantee, let wanted):
      var judgements = queues.compactMap { run.judgement.judgement(of: guarantee, for: $0) }
      // In results of earlier releases, only the polled queue of a pair tested linearizability.
      let hasPolledTwin = queues.contains { $0.description.name.hasSuffix(".polled") }
      if hasPolledTwin, [.linearizableFIFO, .linearizableBag].contains(guarantee) {
        let tested = judgements.filter { if case .notExercised = $0 { false } else { true } }
        if !tested.isEmpty { judgements = tested }
      }
      guard let found = judgements.max(by: { $0.verdict < $1.verdict }) else {
        return missing("\(guarantee.rawValue) was not checked")
      }
      let reason = found.reason.isEmpty ? "" : ": \(found.reason)"
      return ExpectationOutcome(
        term: text, isMet: found.expectedName == wanted, actual: found.reportedName + reason)
    case .measure(let key, let relation, let wanted):
      return outcome(of: key, relation, wanted, run, kind)
    case .latency(let figure, let relation, let limit):
      let found = figure.compare(
        relation, limit, in: QueueTypeResult(kind: kind, queues: queues), rules: rules)
      if found.isMet, relation.isUpperBound, let shortcoming = run.judgement.shortcomings.first {
        return missing("\(found.actual), but the true value may be higher: \(shortcoming)")
      }
      return ExpectationOutcome(term: text, isMet: found.isMet, actual: found.actual)
    }
  }

  /// A kind of queue is as valid as its run: nothing is in one that lacks something.
  private func verdict(
    _ worst: Verdict, of run: RunResult, _ wanted: Verdict
  ) -> ExpectationOutcome {
    guard worst == .valid, let doubt = run.doubts.first else { return compare(worst, wanted) }
    return ExpectationOutcome(
      term: text, isMet: wanted == .unknown, actual: "unknown: \(doubt)")
  }

  private func outcome(
    of key: MeasureKey, _ relation: Relation, _ wanted: Int64, _ run: RunResult, _ kind: QueueKind
  ) -> ExpectationOutcome {
    let losses = key == .whole(.lost) ? run.losses(of: kind) : nil
    let figure =
      losses.map { .count($0.total) } ?? run.accountFigure(key, of: kind)
      ?? run.figure(key, of: kind)
    let number: Int64
    switch figure {
    case .count(let count): number = Int64(count)
    case .duration(let duration): number = duration.nanoseconds
    // Nobody had to wait for a second; whether it was less than that is not known.
    case .uninterrupted: number = relation.isUpperBound ? 999_999_999 : 0
    case .unfinished: return missing("\(key): did not recover before the load ended")
    case .absent(let reason): return missing("no \(key): \(reason)")
    case nil: return missing("\(key) was not measured")
    }
    var words = Readable.figure(figure)
    if let kinds = losses?.kinds, !kinds.isEmpty { words += ": \(kinds)" }
    let holds = relation.holds(number, wanted)
    guard holds, relation.isUpperBound else {
      return ExpectationOutcome(term: text, isMet: holds, actual: words)
    }
    if key.guarantee == .boundedUnavailability, !needsPlanLimit {
      let limit: Duration? = relation == .less || relation == .atMost ? .nanoseconds(wanted) : nil
      if let doubt = run.doubtAboutTime(key, of: kind, limit: limit) {
        return missing("\(words), but \(doubt)")
      }
    } else if let doubt = run.doubtAboutMore(key, of: kind) {
      return missing("\(words), but the true value may be higher: \(doubt)")
    }
    return ExpectationOutcome(term: text, isMet: true, actual: words)
  }

  private func compare(_ verdict: Verdict, _ wanted: Verdict) -> ExpectationOutcome {
    ExpectationOutcome(term: text, isMet: verdict == wanted, actual: verdict.rawValue)
  }

  private func missing(_ reason: String) -> ExpectationOutcome {
    ExpectationOutcome(term: text, isMet: false, actual: reason)
  }
}

extension Judgement {
  /// The name in expectations, which have no spaces.
  package var expectedName: String {
    String(name.map { $0 == " " ? "-" : $0 })
  }
}

extension RunResult {
  /// A figure that a queue with an account has only above zero; nil for any other.
  fileprivate func accountFigure(_ key: MeasureKey, of kind: QueueKind) -> MeasureValue? {
    guard key == .unaccounted || key == .lateConfirms, let losses = losses(of: kind) else {
      return nil
    }
    let late: Int = queues(of: kind).reduce(0) { $0 + ($1.count(.lateConfirms) ?? 0) }
    return .count(key == .unaccounted ? losses.open : late)
  }

  /// Why the run cannot say that a figure of a kind of queue was no higher; nil if it can.
  fileprivate func doubtAboutMore(_ key: MeasureKey, of kind: QueueKind) -> String? {
    let gone: [MeasureKey] = [.whole(.lost), .whole(.droppedByPolicy), .whole(.lostByClientChoice)]
    if gone.contains(key) { return doubtAboutMoreLosses(of: kind) }
    if let shortcoming = judgement.shortcomings.first { return shortcoming }
    guard let guarantee = key.guarantee else { return nil }
    for queue in queues(of: kind) {
      guard let found = judgement.judgement(of: guarantee, for: queue) else { continue }
      if found.reason.isEmpty { continue }
      return "\(guarantee.rawValue) \(found.reportedName): \(found.reason)"
    }
    return nil
  }

  /// Why an outage or a recovery may have been longer than measured, or could not have exceeded
  /// `limit`; nil if the figure stands. The plan's own outage limit plays no part.
  fileprivate func doubtAboutTime(
    _ key: MeasureKey, of kind: QueueKind, limit: Duration?
  ) -> String? {
    if let shortcoming = judgement.shortcomings.first { return shortcoming }
    for queue in queues(of: kind) {
      guard let finding = queue.finding(.boundedUnavailability) else { continue }
      if case .unknown(let reason) = finding.judgement { return reason }
      guard case .notExercised(let reason) = finding.judgement else { continue }
      // Too few confirms, or a fault without traffic, leave at-least-once untested as well.
      if case .notExercised(let idle)? = queue.finding(.atLeastOnce)?.judgement { return idle }
      // A recovery that outlasts the load is measured as unfinished.
      if case .recovery = key { continue }
      guard let limit else { continue }
      guard let offered = offeredTime(finding) else { return reason }
      if offered <= limit {
        return "publishers were active for only \(Readable.duration(offered)), too short to test a "
          + "limit of \(Readable.setting(limit))"
      }
    }
    return nil
  }

  /// For how long publishes were offered; older results give only the length of the load phase.
  private func offeredTime(_ finding: Finding) -> Duration? {
    if let offers = finding.exercises.first(where: { $0.kind == .offeredMilliseconds }) {
      return .milliseconds(offers.count)
    }
    guard let load = timeline.phases.first(where: { $0.phase == .load }), let end = load.to else {
      return nil
    }
    return end - load.from
  }
}

extension MeasureKey {
  /// The guarantee whose violations a figure counts, so that a low figure says as much as it; nil
  /// for one that counts no wrong.
  var guarantee: Guarantee? {
    switch self {
    case .whole(let name), .node(let name, _): name.guarantee
    case .recovery: .boundedUnavailability
    case .log, .other: nil
    }
  }
}

extension MeasureName {
  fileprivate var guarantee: Guarantee? {
    switch self {
    case .droppedUnacknowledged: .atLeastOnce
    case .lostDeadLetter: .deadLetters
    case .phantom, .failedYetDelivered: .integrity
    case .unflagged, .undecided, .deadLetteredAgain, .flaggedFirstDeliveries: .flaggedRedelivery
    case .resurrected: .noResurrection
    case .effectsAfterSettledAck: .exactlyOnceEffect
    case .overlappingHolds, .possibleOverlaps: .exclusiveHold
    case .outOfOrder: .channelOrder
    case .overPrefetch: .prefetch
    case .longestUnavailability, .longestWithoutKept: .boundedUnavailability
    case .overtakingDeliveries, .overtaken, .mostOvertaken: .requeuePosition
    case .undrained, .undrainedConfirmed: .eventualDrain
    default: nil
    }
  }
}
