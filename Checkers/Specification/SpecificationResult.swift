import Environment
import Harness
import Operations

/// What the check against the specification found in one queue, as findings and figures.
struct SpecificationResult {
  private static let maxSmallPrefetch = 32

  private let queue: RecordedQueue
  private let description: QueueDescription
  private let writer: ViolationWriter
  private let witnessLimit: Int
  /// `priority-order` checks the order of such a queue.
  private let hasPriorities: Bool
  private let ofFIFO: [SpecificationViolation]
  private let ofBag: [SpecificationViolation]
  /// The deliveries that only a release explains.
  private let released: Int

  init(
    _ queue: RecordedQueue, _ description: QueueDescription, lost: [Int32]?, witnessLimit: Int,
    starts: inout [Int64]
  ) {
    self.queue = queue
    self.description = description
    self.witnessLimit = max(1, witnessLimit)
    writer = ViolationWriter(queue: queue)
    let check = SpecificationCheck(queue, lost: lost, starts: &starts)
    hasPriorities = queue.record.planWithUsage(of: queue.place)?.usage.marks.priorities ?? 0 > 1
    (ofFIFO, released) = check.violations(isOrdered: !hasPriorities, starts: starts)
    // What an ordered queue can do, an unordered one can do too.
    ofBag = ofFIFO.isEmpty ? [] : check.violations(isOrdered: false, starts: starts).all
  }

  /// By queue; nil for a stream and for a queue that receives dead letters.
  static func all(in record: HistoryRecord, ledgers: [QueueLedger]?, drops: PossibleDrops)
    -> [SpecificationResult?]
  {
    let (criteria, index) = (record.criteria, ConsumerIndex(record))
    let reach = FailureReach(record.faults, adding: unseenStops(in: record))
    var starts = [Int64](repeating: .min, count: record.holds.count)
    return record.header.queues.enumerated().map { place, queue in
      if queue.isStream || record.index.receivesDeadLetters(queue.id) { return nil }
      let mayDrop = queue.deadLetters != nil || drops.reason(for: queue.id) != nil
      // The ledger also knows late confirms and what policies explain. A dead letter may have been
      // lost after it had left the queue.
      let lost = queue.deadLetters == nil ? ledgers?[place].lostMessages : nil
      return SpecificationResult(
        RecordedQueue(of: place, in: record, index: index, reach: reach, mayDrop: mayDrop),
        queue, lost: lost?.compactMap(record.number), witnessLimit: criteria.witnessLimit,
        starts: &starts)
    }
  }

  /// On an attached cluster without polls, a lost session may be the only sign of a failed node.
  private static func unseenStops(in record: HistoryRecord) -> [Incident] {
    let isAttached = record.queues.contains {
      $0.drainAttempts.contains { $0.event.passive != nil }
    }
    guard isAttached, !record.faults.isPolled else { return [] }
    return record.sessions.compactMap(\.lostAt?.instant).map { lostAt in
      var stop = Incident(.nodeStopped, from: lostAt.earlier(by: QueueDrops.heartbeatTimeout))
      stop.settled = lostAt + QueueDrops.heartbeatTimeout
      return stop
    }
  }

  func report(by vacuity: VacuityGuard, under rules: Rules) -> CheckerReport {
    let recorded = queue.recorded
    let deliveries = queue.consumers.reduce(0) { $0 + $1.deliveries.count }
    var (delivered, missing) = (0, 0)
    for number in recorded.messages {
      let message = queue[message: number]
      if message.last >= 0 { delivered += 1 } else if message.isConfirmed { missing += 1 }
    }
    let isPushed = queue.consumers.contains(where: \.isPushed)
    let answered = deliveries + queue.empties.count + queue.strays.count
    let exercises = [
      isPushed ? Exercise(.deliveries, deliveries) : Exercise(.answeredDequeues, answered),
      Exercise(.confirmedMessages, recorded.confirmed),
      Exercise(.emptyAnswers, queue.empties.count),
      Exercise(.repeats, deliveries - delivered),
    ]
    let findings = zip(LinearizableQueueChecker.guarantees, [ofFIFO, ofBag]).map {
      guarantee, violations in
      let requeued = isPushed || !violations.isEmpty ? 0 : deliveries - delivered
      return vacuity.finding(
        guarantee, of: description.id, log(of: violations), confirmed: recorded.confirmed,
        exercises: exercises,
        untested: answered == 0
          ? "no dequeue was answered"
          : hasPriorities && guarantee == .linearizableFIFO ? "its messages have priorities" : nil
      ).exempting(
        [ExemptionCount(.requeuedMessages, count: requeued, hasEvidence: true)], under: rules)
    }
    let unlimited = queue.consumers.filter(\.hasNoLimit)
    var counts: [(MeasureKey, Int)] = [
      (.unlimitedDeliveries, unlimited.reduce(0) { $0 + $1.deliveries.count }),
      (.unorderedDrops, queue.mayDrop ? missing : 0),
      (.releasedDeliveries, queue.hasInstants ? released : 0),
      (.largePrefetch, queue.hasInstants ? largePrefetch : 0),
    ].filter { $0.1 > 0 }
    if !isPushed, answered > 0, description.deadLetters == nil {
      let drains = recorded.requests.count { queue.record.requests[Int($0)].kind == .drain }
      counts += [
        (.whole(.answeredDequeues), answered),
        (.whole(.dequeuesInDoubt), recorded.requests.count - drains),
        (.whole(.drainsInDoubt), drains),
      ]
    }
    return CheckerReport(
      findings: findings, measures: counts.map { Measure($0, queue: description.id, .count($1)) })
  }

  /// The largest prefetch with which a release could hide many deliveries; 0 if there is none.
  private var largePrefetch: Int {
    let exposed = queue.consumers.filter { consumer in
      consumer.session >= 0
        && (queue.sessions[Int(consumer.session)].isLost
          || !queue.failures(of: consumer.session).interruptions.isEmpty)
    }
    let largest = exposed.flatMap(\.requests).map { Int($0.prefetch) }.max() ?? 0
    return largest > Self.maxSmallPrefetch ? largest : 0
  }

  /// The acked messages that returned, although the queue type keeps its acks.
  var resurrections: ViolationLog {
    log(
      of: ofBag.filter { violation in
        guard case .repeated(let later, let earlier, _) = violation,
          case let hold = queue[delivery: earlier]
        else { return false }
        return hold.isAcked && hold.endedAt < queue[delivery: later].receivedAt
          && isClaimed(violation)
      })
  }

  /// The flagged first deliveries that a message of the same publisher overtook at one consumer,
  /// beyond those that sessions can have held.
  var flaggedReorderings: ViolationLog {
    var suspects: Set<Int32> = []
    for case .order(let message, _) in ofFIFO where queue.hasOnlyFlaggedDeliveries(message) {
      suspects.formUnion(queue.chain(of: queue[message: message]).prefix(1))
    }
    var violations: [SpecificationViolation] = []
    for consumer in suspects.isEmpty ? [] : queue.consumers {
      var newest: [ClientID: Int32] = [:]
      for delivery in consumer.deliveries {
        let message = queue.message(of: delivery)
        let other = newest[message.message.client] ?? delivery
        if message.invokedAt >= queue.message(of: other).invokedAt {
          newest[message.message.client] = delivery
        } else if suspects.contains(delivery),
          message.confirmedAt < queue.message(of: other).invokedAt
        {
          violations.append(.order(queue[delivery: delivery].message, by: other))
        }
      }
    }
    return log(of: violations)
  }

  /// A quorum queue claims linearizability under faults, and the others where no failure reached.
  private func isClaimed(_ violation: SpecificationViolation) -> Bool {
    let period = writer.period(of: violation)
    var failures = queue.failures
    if case .repeated(_, let earlier, _) = violation {
      failures = queue.failures(of: queue[delivery: earlier].session)
    }
    return description.kind == .quorum
      || !failures.reaching.occur(between: period.lowerBound, and: period.upperBound)
  }

  /// The verdict reads the witnesses, so the first claimed violation of each kind comes first.
  /// Otherwise short counterexamples precede long ones, and early ones late ones.
  private func log(of violations: [SpecificationViolation]) -> ViolationLog {
    var kinds: Set<[Guarantee]> = []
    var (leading, rest): ([SpecificationViolation], [SpecificationViolation]) = ([], [])
    let ranked = violations.map {
      ($0, rank: (writer.needsCounting($0) ? 1 : 0, writer.period(of: $0).upperBound))
    }
    for (violation, _) in ranked.sorted(by: { $0.rank < $1.rank }) {
      let isLeading = isClaimed(violation) && kinds.insert(writer.restated(by: violation)).inserted
      if isLeading { leading.append(violation) } else { rest.append(violation) }
    }
    var log = ViolationLog(limit: witnessLimit)
    for violation in leading + rest {
      var witness = log.hasRoom ? writer.witness(of: violation) : nil
      witness?.isOutsideFailures = isClaimed(violation)
      log.add(witness)
    }
    return log
  }
}
