import Checkers
package import Harness
import HistoryFormats
import Operations

/// What checkers can make of a history that another program has recorded.
extension ImportedKnowledge {
  /// The criteria: one confirmed message is enough, since no plan demands more.
  package static let criteria = Criteria(
    minimumConfirmed: 1, unavailabilityBound: .seconds(60))

  /// What the verdict depends on where nobody asks for a certain checker.
  package static let required: [Guarantee] = [.atLeastOnce, .integrity]

  /// What is demanded of a history of this kind instead of what `plan` demands of one of our own.
  package static func demands(_ plan: TestPlan) -> TestPlan {
    var plan = plan
    plan.criteria = criteria
    for queue in plan.queues.indices { plan.queues[queue].required = required }
    return plan
  }

  /// What the history says enough of to be judged.
  ///
  /// Left out are guarantees about what a Jepsen history does not show: acks and holds, the numbers
  /// of confirms, and, where it has no flags or no times, what depends on those. A copy of one of
  /// our own does not show either what was given back, what went to or came from another queue, or
  /// when the load ended, all of which may excuse somebody.
  package var judgeable: [Guarantee] {
    Guarantee.allCases.filter { guarantee in
      let isOrder = guarantee == .linearizableFIFO || guarantee == .linearizableBag
      return switch guarantee.facts.evidence {
      case .any: !gaps.contains(.deadLetters) && !(isOrder && gaps.contains(.returns))
      case .flags: knowsFlags && !gaps.contains(.deadLetters)
      case .times: knowsTimes && !gaps.contains(.phases)
      case .own: false
      }
    }
  }

  /// What was found about the judgeable guarantees, without figures of what the history does not
  /// show.
  package func adapt(_ report: CheckerReport) -> CheckerReport {
    var report = report
    report.findings = report.findings.compactMap { finding in
      if judgeable.contains(finding.guarantee) {
        return doubtingOmissions(allowingDrops(allowingOtherMatches(finding)))
      }
      guard let reason = missing(for: finding.guarantee) else { return nil }
      return Finding(
        guarantee: finding.guarantee, queue: finding.queue, judgement: .unknown(reason))
    }
    report.measures = report.measures.map { measure in
      guard let reason = reasonForAbsence(of: measure) else { return measure }
      return Measure(measure.key, queue: measure.queue, .absent(reason))
    }
    return report
  }

  /// Where values repeat, a violation of an order may be due to how receipts were matched with
  /// enqueues. A guarantee that held needs only one matching, so it stays.
  private func allowingOtherMatches(_ finding: Finding) -> Finding {
    guard gaps.contains(.uniqueValues), finding.judgement == .violated,
      !Self.independentOfMatching.contains(finding.guarantee)
    else { return finding }
    let reason = "values repeat, so the history does not show which enqueue a dequeue returned"
    return Finding(
      guarantee: finding.guarantee, queue: finding.queue, judgement: .unknown(reason),
      exercises: finding.exercises)
  }

  /// Where drops are allowed, a missing message may or may not be a loss.
  private func allowingDrops(_ finding: Finding) -> Finding {
    let affected: [Guarantee] = [.atLeastOnce, .linearizableFIFO, .linearizableBag]
    guard gaps.contains(.drops), affected.contains(finding.guarantee) else { return finding }
    switch finding.judgement {
    case .held, .notExercised: return finding
    case .violated, .unknown:
      let reason =
        "the run's plan allows drops, and the EDN export does not show which messages were "
        + "dropped; check the run or its JSONL export"
      return Finding(
        guarantee: finding.guarantee, queue: finding.queue, judgement: .unknown(reason),
        exercises: finding.exercises)
    }
  }

  /// An export does not pass without the side queues or the evidence that its run had.
  private func doubtingOmissions(_ finding: Finding) -> Finding {
    guard !gaps.isDisjoint(with: [.sideQueues, .evidence]), finding.guarantee == .atLeastOnce,
      finding.judgement == .held
    else { return finding }
    var finding = finding
    finding.judgement = .unknown(
      gaps.contains(.sideQueues)
        ? "the EDN export omits the messages of churned and bound queues; check the run or its "
          + "JSONL export"
        : "the EDN export omits evidence that the verdict needs; check the run")
    return finding
  }

  private static let independentOfMatching: [Guarantee] = [
    .atLeastOnce, .integrity, .boundedUnavailability,
  ]

  /// What a copy does not show of the history that it was made of, without which nobody can judge a
  /// guarantee; nil if that is not why.
  private func missing(for guarantee: Guarantee) -> String? {
    switch guarantee.facts.evidence {
    case .any, .flags:
      if gaps.contains(.deadLetters) {
        return "the exported history does not show dead-lettering"
      }
      return gaps.contains(.returns) && guarantee.facts.evidence == .any
        ? "the exported history does not show requeues" : nil
    case .times:
      return knowsTimes && gaps.contains(.phases)
        ? "the exported history does not show when the load ended" : nil
    case .own: return nil
    }
  }

  /// Why a figure is none of the history's; nil if it is.
  private func reasonForAbsence(of measure: Measure) -> String? {
    if case .duration = measure.value { return knowsTimes ? nil : "the history has no timestamps" }
    guard case .whole(let name) = measure.key else { return nil }
    if gaps.contains(.deadLetters), Self.measuresOfQueues.contains(name) {
      return "the exported history does not show dead letters"
    }
    if gaps.contains(.uniqueValues), name == .outOfOrder { return "values repeat" }
    if Self.measuresOfAcks.contains(name) { return "the history does not show acks" }
    if !knowsFlags, Self.measuresOfFlags.contains(name) {
      return "the history does not show the redelivered flag"
    }
    return nil
  }

  private static let measuresOfAcks: Set<MeasureName> = [
    .deliveredAfterAck, .resurrected, .overlappingHolds, .possibleOverlaps, .effects, .ackedAgain,
    .mostAcks, .effectsAfterSettledAck, .unreturned,
  ]
  private static let measuresOfQueues: Set<MeasureName> = [
    .lost, .vanished, .undrained, .phantom, .delivered, .recovered,
  ]
  private static let measuresOfFlags: Set<MeasureName> = [
    .redelivered, .unflagged, .outOfOrder, .undecided, .flaggedRepeats, .unflaggedRepeats,
    .flaggedFirstDeliveries,
  ]
}

extension JepsenImport {
  /// What was found about the judgeable guarantees, with the values and indices of the file.
  package func adapt(_ report: CheckerReport) -> CheckerReport {
    var report = knowledge.adapt(report)
    report.findings = report.findings.map { finding in
      var finding = finding
      finding.witnesses = finding.witnesses.map { adapt($0) }
      return finding
    }
    return report
  }

  private func adapt(_ witness: Witness) -> Witness {
    var witness = witness
    witness.operations = witness.operations.map { operation in
      index(of: operation).flatMap { UInt32(exactly: $0) }.map { OperationID($0) } ?? operation
    }
    witness.text = HistoryNames(self).text(witness.statement)
    return witness
  }
}
