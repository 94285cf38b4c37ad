import Environment
import Harness
import Judging
import Operations
import Store

/// Turns today's result of a run into what the first release recorded; see `CheckerCorrection`.
struct FirstReleaseResult {
  private static let addedGuarantees: [Guarantee] = [
    .deliveryProtocol, .oldestPromoted, .noOrphans,
  ]
  private static let addedMeasures: [MeasureName] = [
    .undrainedConfirmed, .corrupt, .repeats, .flaggedRepeats, .unflaggedRepeats, .undecided,
    .flaggedFirstDeliveries, .unreturned, .refutedProofs, .mostWaiting, .longestWithoutKept,
  ]
  /// The earlier name of `undecided`.
  private static let ambiguousRepeats = MeasureKey.other("ambiguous-repeats")
  /// Guarantees that can hold today on evidence that the first release did not use.
  private static let widenedGuarantees: [Guarantee] = [
    .replicasAgree, .requeuePosition, .emptyWhileReady, .feasibleChains, .exactlyOnceEffect,
    .linearizableFIFO, .linearizableBag,
  ]

  let run: RecheckedRun

  func removeAddedFigures(from result: inout RunResult) {
    result.identity.historyDigest = ""
    result.judgement.traffic = []
    let addedKeys = Self.addedMeasures.map { MeasureKey.whole($0) }
    changeQueues(of: &result) { queue, today, _ in
      queue.findings.removeAll { Self.addedGuarantees.contains($0.guarantee) }
      for place in queue.findings.indices { queue.findings[place].exercises = [] }
      queue.measures.removeAll { addedKeys.contains($0.key.ofWholeQueue) }
      if let value = today.figure(MeasureKey.whole(.undecided)) {
        queue.measures.append(Measure(Self.ambiguousRepeats, queue: today.description.id, value))
      }
    }
  }

  /// Every recovery had the time until the next confirm, however short.
  func restoreRecoveryTimes(in result: inout RunResult) {
    changeQueues(of: &result) { queue, today, _ in
      for side in today.availability {
        for recovery in side.recoveries {
          let key = MeasureKey.recovery(recovery.restoration, recovery.fault, node: side.node)
          guard let place = queue.measures.firstIndex(where: { $0.key == key }) else { continue }
          queue.measures[place].value =
            recovery.after.map { MeasureValue.duration($0) } ?? MeasureValue.absent("")
        }
      }
    }
  }

  /// All broker events were listed, at the time of their recording.
  func restoreBrokerEvents(in result: inout RunResult) throws {
    var events: [BrokerRecord] = []
    var omitted = 0
    _ = try HistoryFile.open(run.directory.history).forEach { timed in
      guard case .broker(let event) = timed.event else { return }
      if events.count < RunTimeline.brokerEventLimit {
        events.append(BrokerRecord(at: timed.at, event))
      } else {
        omitted += 1
      }
    }
    result.timeline.brokerEvents = events
    result.timeline.omittedBrokerEvents = omitted
  }

  /// The rules for held, unknown and not exercised were tightened. Violations are not affected, nor
  /// are runs in which no release lets a guarantee hold.
  func acceptUntestedJudgements(in result: inout RunResult) {
    let timeline = run.today.timeline
    let criteria = run.judged.plan.criteria
    let faults = timeline.faults.map(\.event)
    let proved = Set(faults.filter { $0.stage == .proved }.map(\.fault))
    guard timeline.isComplete, faults.allSatisfy({ proved.contains($0.fault) }) else { return }
    let load = timeline.phases.first { $0.phase == .load }
    let loadLength: Duration = load.map { ($0.to ?? $0.from) - $0.from } ?? .zero
    changeQueues(of: &result) { queue, today, recorded in
      let received = (today.count(.confirmed) ?? 0) + (today.count(.deadLettersIn) ?? 0)
      guard received >= criteria.minimumConfirmed else { return }
      for place in queue.findings.indices {
        let finding = queue.findings[place]
        guard let earlier = recorded.finding(finding.guarantee)?.judgement,
          earlier != .violated, finding.judgement != .violated
        else { continue }
        let isTestable: Bool
        switch (finding.guarantee, finding.judgement) {
        case (_, .held): isTestable = Self.widenedGuarantees.contains(finding.guarantee)
        case (.boundedUnavailability, _): isTestable = loadLength > criteria.unavailabilityBound
        case (.atLeastOnce, .unknown): isTestable = today.count(.undrainedConfirmed) == 0
        default: isTestable = true
        }
        if isTestable { queue.findings[place].judgement = earlier }
      }
    }
  }

  /// Every queue was expected to put a requeued message back in its original position.
  func acceptOvertaking(in result: inout RunResult) {
    changeQueues(of: &result) { queue, today, recorded in
      guard let finding = today.finding(.requeuePosition) else { return }
      let hasReturns = finding.exercises.contains { $0.kind == .returnsJudged && $0.count > 0 }
      if hasReturns || finding.violations > 0 { queue.adoptOvertaking(from: recorded) }
    }
  }

  /// Fewer unflagged repeats could be told from first deliveries that arrived late.
  func acceptUnflaggedRepeats(in result: inout RunResult) {
    changeQueues(of: &result) { queue, today, recorded in
      guard (today.count(.unflaggedRepeats) ?? 0) > 0 else { return }
      let keys: [MeasureKey] = [
        .whole(.unflagged), .whole(.deadLetteredAgain), Self.ambiguousRepeats,
      ]
      queue.adopt([.flaggedRedelivery], keys, from: recorded)
    }
  }

  /// Some messages that are undrained today were called lost; never the other way round.
  func acceptPossibleLosses(in result: inout RunResult) {
    changeQueues(of: &result) { queue, today, recorded in
      let doubts = (today.count(.takenInDoubt) ?? 0) + (today.count(.refutedProofs) ?? 0)
      let more = (recorded.count(.lost) ?? 0) - (today.count(.lost) ?? 0)
      guard doubts > 0, more > 0, more <= (today.count(.undrained) ?? 0) else { return }
      let keys: [MeasureKey] = [.whole(.lost), .whole(.undrained), .whole(.takenInDoubt)]
      queue.adopt([.atLeastOnce, .deadLetters], keys, from: recorded)
    }
  }

  func acceptWitnesses(in result: inout RunResult) {
    changeQueues(of: &result) { queue, _, recorded in
      for place in queue.findings.indices {
        guard let witnesses = recorded.finding(queue.findings[place].guarantee)?.witnesses,
          witnesses.count == queue.findings[place].witnesses.count
        else { continue }
        queue.findings[place].witnesses = witnesses
      }
    }
  }

  /// Calls `change` with each queue of `result`, and the same queue today and as it was recorded.
  private func changeQueues(
    of result: inout RunResult, _ change: (inout QueueResult, QueueResult, QueueResult) -> Void
  ) {
    var queues = result.queues
    for (place, pair) in zip(run.today.queues, run.recorded.queues).enumerated() {
      change(&queues[place], pair.0, pair.1)
    }
    result.queues = queues
  }
}
