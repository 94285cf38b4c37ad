import Environment
package import Harness
import Operations
package import Record

/// Checks that a queue can be emptied, and confirmed empty, once the faults are over.
///
/// The last attempt decides. docs/reference/guarantees.md has the definitions.
package struct EventualDrain: RecordChecker {
  package static let name = "eventual-drain"
  package static let guarantees: [Guarantee] = [.eventualDrain]

  /// How long a replica may stay offline or behind after the cluster has settled.
  private static let recoveryTime = Duration.seconds(5)

  private let record: HistoryRecord
  private let shared: Analyses
  /// The beginning of the drain phase.
  private let drain: TimelineEntry?
  /// Nil unless a drain was left open.
  private let traces: TraceEvidence?

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let drain = record.timeline.last { $0.event.event == .phase(.drain) }
    let needsTraces =
      record.criteria.rules.stuckReplicasFailDrain
      && record.queues.contains { $0.drainAttempts.last?.event.isLeftOpen == true }
    let checker = EventualDrain(
      record: record, shared: shared, drain: drain,
      traces: needsTraces ? record.criteria.traces.map(TraceEvidence.init) : nil)
    return CheckerReport(findings: record.queues.indices.map(checker.finding), measures: [])
  }

  private func finding(_ place: Int) -> Finding {
    let (queue, description) = (record.queues[place], record.header.queues[place])
    var violations = ViolationLog(limit: record.criteria.witnessLimit)
    var untested =
      queue.confirmed + queue.holds.count == 0 ? "no message was ever in the queue" : nil
    var doubt: String?
    let begin = drain?.event.at ?? .zero
    switch queue.drainAttempts.last {
    case nil: doubt = "the queue was never checked for remaining messages"
    case let last? where last.event.kind == .emptied: break
    case let last? where last.event.kind == .drained: doubt = self.doubt(about: last, of: place)
    // One into which nobody put anything has to be empty.
    case _ where !queue.isConsumed && !queue.messages.isEmpty:
      untested = "the queue had no consumers"
    case let last? where last.event.isLeftOpen == nil:
      doubt = "the queue was not confirmed empty, and the polled nodes were not recorded"
    case let last? where last.event.isLeftOpen == true:
      if let outage = outage(of: place, until: last) {
        violations.add(outage)
      } else if let defect = brokenReplica(of: place, at: last),
        isUndisturbed(place, from: begin, to: last.at)
      {
        violations.add(witness(description, at: last.at, defect))
      } else {
        doubt = last.event.displayDetail
      }
    case let last? where mayBeDeleted(place, at: last):
      doubt = "no node knows the queue; a delete that got no answer may have removed it late"
    case let last? where wasShrinking(place, at: last.at):
      doubt =
        "the backlog was still shrinking when the drain ended after "
        + "\((last.at - begin).roundedText); lower the rate, add consumers or raise the drain "
        + "deadline"
    case let last?:
      if let late = lateness(from: begin, to: last.at) {
        (untested, doubt) = (nil, "the queue was not confirmed empty in time, but \(late)")
      } else {
        violations.add(witness(description, at: last.at, last.event.displayDetail))
      }
    }
    // What had to be emptied comes first.
    let counts = [
      Exercise(.confirmedMessages, queue.confirmed), Exercise(.deliveries, queue.holds.count),
    ]
    return shared.vacuity.finding(
      .eventualDrain, of: queue.id, violations, confirmed: record.messageCount(of: place),
      exercises: (queue.confirmed > 0 ? counts : counts.reversed())
        + [Exercise(.drainAttempts, queue.drainAttempts.count)], untested: untested, doubt: doubt)
  }

  /// A queue that cannot count its messages may be empty, but not if it has also served nobody for
  /// long in a healthy cluster.
  private func outage(of place: Int, until last: QueueRecord.DrainAttempt) -> Witness? {
    let (queue, description) = (record.queues[place], record.header.queues[place])
    guard record.criteria.rules.outagesNeedConfirm, last.event.emptiness?.isWell == true,
      let outage = queue.availability.sides[0].unfinished
    else { return nil }
    let faults = shared.effects.only(.disturbances + [.publishersBlocked]).withoutElections
    let lastDelivery = queue.holds.last.map { record.holds[Int($0)].receivedAt.instant } ?? .always
    let from = faults.incidents.map(\.settled).reduce(max(outage.from, lastDelivery), max)
    let plan = record.criteria.liveness ?? LivenessPlan(assumingNodes: record.header.nodes.count)
    guard from < last.at, last.at - from > plan.progressDeadline else { return nil }
    var witness = Witness(
      from: from, to: last.at,
      text: "\(description.name) served nobody in a healthy cluster: no confirm or delivery for "
        + "\((last.at - from).roundedText) from \(from.text); \(last.event.displayDetail)")
    witness.symptom = .noConfirms
    return witness
  }

  /// Which replica of a quorum queue keeps a healthy cluster from counting it, in words.
  private func brokenReplica(of place: Int, at last: QueueRecord.DrainAttempt) -> String? {
    let description = record.header.queues[place]
    guard record.criteria.rules.stuckReplicasFailDrain, description.kind == .quorum,
      let counts = last.event.emptiness, counts.isWell == true
    else { return nil }
    let nodes = record.header.nodes
    let missing = nodes.first { node in
      let offline = counts.replicas.filter { $0.replica == node && !$0.isOnline }
      return Set(offline.map(\.seenBy)) == Set(nodes)
    }
    if let missing { return "all nodes see its replica on \(missing) offline" }
    let stuck = traces?.stuckNodes(of: description.name) ?? []
    return counts.queues.first { $0.ready == nil && stuck.contains($0.seenBy) }.map {
      "\($0.seenBy) cannot count it, and its replica there has stopped following the log"
    }
  }

  /// Whether a queue's replicas had time to recover, and need no operator. They may need one after
  /// damage to a disk, and after a step, a change of members or a delete that did not complete.
  private func isUndisturbed(_ place: Int, from begin: Instant, to end: Instant) -> Bool {
    let faults = shared.effects.withoutElections
    let hasFailedStep = record.timeline.contains {
      if case .fault(let step) = $0.event.event { step.stage == .failed } else { false }
    }
    let calmSince = end.earlier(by: Self.recoveryTime)
    return begin <= calmSince && !faults.only(.disturbances).occur(from: calmSince, to: end)
      && faults.only([.diskDamaged, .dataDestroyed]).incidents.isEmpty
      && faults.only([.leaderMoved]).incidents.allSatisfy { $0.verified != nil || $0.isOfStorm }
      && !hasFailedStep && isDeclaredCleanly(place) && lateness(from: begin, to: end) == nil
  }

  /// Whether the queue's last declaration succeeded, and the deletes before it were answered.
  private func isDeclaredCleanly(_ place: Int) -> Bool {
    let changes = record.queues[place].operations.filter {
      [.delete, .declare].contains($0.action)
    }
    guard let last = changes.last else { return true }
    let lastRound = changes.dropLast().reversed().prefix { $0.action == .delete || $0.stage != .ok }
    return last.stage == .ok && !lastRound.contains { $0.action == .delete && $0.stage == .info }
  }

  /// Why Stoat itself may have missed the deadline; nil if it kept up.
  private func lateness(from begin: Instant, to end: Instant) -> String? {
    shared.lag.doubt(from: begin, to: end, unseen: (end - begin) / 2)
  }

  private func doubt(about proof: QueueRecord.DrainAttempt, of place: Int) -> String? {
    let holds = record.queues[place].holds
    let later = holds.dropFirst(
      holds.firstPlace { record.holds[Int($0)].position < proof.position })
    let refutations = later.count { hold in
      let message = record.messageID(of: hold)
      guard let number = record.number(of: message) else { return message != .foreign }
      return number < proof.messageCount || record.messages[Int(number)].queue != place
    }
    if refutations > 0, !record.header.queues[place].isStream {
      return
        "the queue was reported empty, but \(refutations, "earlier message") arrived afterwards"
    }
    guard let counts = proof.event.emptiness,
      counts.isWell == false || counts.hasMessages || counts.looks == 0
    else { return nil }
    return "the recorded counts do not confirm that the queue was empty"
  }

  /// An indeterminate delete can take effect after the queue has been declared again.
  private func mayBeDeleted(_ place: Int, at attempt: QueueRecord.DrainAttempt) -> Bool {
    attempt.event.emptiness?.strangers.count == record.header.nodes.count
      && record.queues[place].operations.contains { $0.action == .delete && $0.stage == .info }
  }

  private func wasShrinking(_ place: Int, at end: Instant) -> Bool {
    // A shorter drain has too few polls to show a trend.
    guard record.criteria.rules.followsDrainProgress, let drain, end - drain.event.at >= .seconds(1)
    else { return false }
    let queue = record.queues[place]
    let removals = queue.holds.lazy.map { record.holds[Int($0)] }.filter {
      $0.isAcked && $0.end != .taken && $0.endPosition > drain.position
    }
    // More removals than messages are no progress: the queue delivers acked messages again.
    let most = queue.messages.isEmpty ? record.messages.count : queue.messages.count
    guard let last = removals.map(\.endedAt).max(),
      removals.count <= most || record.header.queues[place].isStream
    else { return false }
    let processing = record.criteria.liveness?.processingTime ?? .zero
    return end - last.instant <= LivenessPlan.drainPause(after: end - drain.event.at) + processing
  }

  private func witness(
    _ description: QueueDescription, at: Instant, _ detail: String
  ) -> Witness {
    Witness(
      from: at, to: at,
      text: "\(description.name) was not "
        + "\(description.isStream ? "read to its end" : "confirmed empty") by \(at.text)"
        + "\(detail.isEmpty ? "" : ": \(detail)")")
  }
}
