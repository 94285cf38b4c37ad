import Environment
package import Harness
package import Operations

/// Checks that declares and deletes last: a declared durable queue exists at the end with its
/// confirmed messages, and a deleted queue has none of its messages.
///
/// It judges by the audit that follows the drain, and only if the cluster was healthy then, because
/// a correct broker hides the queues of a node that is down. Time and memory are linear in the
/// number of operations on churned queues.
///
/// A declare or delete that `MetadataHazards` may have undone gives unknown. These are not checked:
///
/// - a queue whose declare or delete is indeterminate, or that was declared through a node that
///   never returns;
/// - whether a transient or exclusive queue still exists;
/// - whether a queue exists in a run with `wipe`, `replace-node` or `kill-forever`, except a quorum
///   queue declared before the first fault;
/// - missing messages, if a get of the audit was indeterminate;
/// - on an attached cluster, whether a queue older than ten minutes exists, as it may have expired.
///
/// `ChurnAccount` places the confirmed messages of all queues, these included.
package struct QueueLifecycle: Checker {
  /// The name on the command line.
  package static let name = "queue-lifecycle"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.queueLifecycle]

  /// On an attached cluster, queues are declared to expire after so long without use.
  private static let attachedExpiry = Duration.seconds(600)

  private struct Key: Hashable, Sendable {
    var node: NodeID
    var number: Int
  }

  /// A queue of the header, and the queues that were churned with it as their template.
  private struct Template: Sendable {
    var queues: [ChurnedQueue] = []
    var places: [Key: Int] = [:]
    var isHealthy = false
    var isAttached = false

    func mayExpire(_ queue: ChurnedQueue) -> Bool {
      isAttached && queue.audited - queue.began >= attachedExpiry
    }
  }

  private struct Tally {
    var violations: ViolationLog
    var audited = 0
    var unaudited = 0
    var exemptions: [ExemptionCount] = []
  }

  private let index: HistoryIndex
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var hazards: any MetadataHazards
  private var templates: [Template]

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    self.criteria = criteria
    hazards = FaultModels(header: header, criteria: criteria).metadata
    vacuity = VacuityGuard(criteria: criteria)
    templates = header.queues.map { _ in Template() }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    switch event.event {
    case .fault, .phase: hazards.observe(event)
    case .broker(let broker):
      hazards.observe(event)
      try learn(broker, at: event.at)
    default: break
    }
  }

  private mutating func learn(_ event: BrokerEvent, at now: Instant) throws(CheckerFailure) {
    switch event.kind {
    case .drained, .undrained, .emptied:
      guard let queue = event.queue else { return }
      let place = try index.place(of: queue)
      templates[place].isHealthy = event.kind != .undrained || event.emptiness?.isWell == true
      templates[place].isAttached = event.passive != nil
    case .queueOperation where event.dropReport == nil && event.stormFault == nil:
      guard case .churn(let operation)? = event.evidence, let node = event.node,
        let queue = event.queue
      else { throw CheckerFailure("a queue operation at \(now.text) lacks its queue or node") }
      if operation.routing != nil || operation.byOperator != nil { return }
      let place = try index.place(of: queue)
      let key = Key(node: node, number: operation.number)
      let slot = templates[place].places[key] ?? templates[place].queues.count
      if slot == templates[place].queues.count {
        templates[place].places[key] = slot
        templates[place].queues.append(ChurnedQueue(node: node, number: key.number, began: now))
      }
      templates[place].queues[slot].observe(operation, at: now)
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    hazards.finish()
    var report = CheckerReport(findings: [], measures: [])
    for (description, template) in zip(index.header.queues, templates)
    where Guarantee.queueLifecycle.applies(to: description) {
      try index.validate()
      let rules = ChurnAccount(
        of: template.queues, template: description, hazards: hazards, criteria: criteria,
        isHealthy: template.isHealthy, mayExpire: template.mayExpire)
      report.findings.append(finding(of: description, template, rules))
      report.sideAccounts.append(rules.account)
    }
    return report
  }

  private func finding(
    of description: QueueDescription, _ template: Template, _ rules: ChurnAccount
  ) -> Finding {
    var tally = Tally(violations: ViolationLog(limit: criteria.witnessLimit))
    for queue in template.queues where !hazards.faults.goneNodes.contains(queue.node) {
      if let deleted = queue.deleted {
        if hazards.isBinding(deleted) {
          judgeDeleted(queue, of: description, template, &tally)
        } else if template.isHealthy, queue.leftovers > 0 {
          tally.exemptions.add(.metadataPartition, hasEvidence: false)
        }
      } else if let declared = queue.declared, mustExist(queue, of: description, template) {
        // A partition can undo a declare, but takes no messages from a queue that still exists.
        let exists =
          criteria.rules.exemptionsNeedEvidence && template.isHealthy && queue.audit == .emptied
          && !queue.mayHideMessages
        if hazards.isBinding(declared) || exists {
          judgeDeclared(queue, of: description, template, rules, &tally)
        } else if template.isHealthy, queue.audit == .absent {
          tally.exemptions.add(.metadataPartition, hasEvidence: false)
        }
      }
    }
    var doubt: String?
    if tally.unaudited > 0 {
      let reason = template.isHealthy ? "" : ": the cluster was not healthy after the drain"
      doubt = "\(tally.unaudited, "queue was", "queues were") not audited\(reason)"
    }
    // The least number of confirmed messages is a demand on the steady traffic.
    let judgement = vacuity.judge(
      violations: tally.violations.count, confirmed: criteria.minimumConfirmed,
      exercises: [Exercise(.auditedQueues, tally.audited + tally.unaudited)], doubt: doubt)
    return Finding(
      guarantee: .queueLifecycle, queue: description.id, judgement: judgement,
      violations: tally.violations.count, witnesses: tally.violations.witnesses,
      exercises: [Exercise(.auditedQueues, tally.audited)]
    ).exempting(tally.exemptions, under: criteria.rules)
  }

  private func mustExist(
    _ queue: ChurnedQueue, of description: QueueDescription, _ template: Template
  ) -> Bool {
    guard let declared = queue.declared, queue.isDurable, !queue.mayBeDeleted else { return false }
    if template.mayExpire(queue) { return false }
    return !hazards.mayHaveDestroyed(description.kind, declared: declared)
  }

  private func judgeDeleted(
    _ queue: ChurnedQueue, of description: QueueDescription, _ template: Template,
    _ tally: inout Tally
  ) {
    let isComplete = queue.audit == .absent || queue.audit == .emptied || queue.leftovers > 0
    guard template.isHealthy, isComplete else { return tally.unaudited += 1 }
    tally.audited += 1
    guard queue.leftovers > 0 else { return }
    let problem = "was deleted, but came back with \(queue.leftovers) of its messages"
    tally.violations.add(witness(queue, of: description, problem))
  }

  private func judgeDeclared(
    _ queue: ChurnedQueue, of description: QueueDescription, _ template: Template,
    _ rules: ChurnAccount, _ tally: inout Tally
  ) {
    var missing: [Int] = []
    let allowance = criteria.allowance(of: description.id)
    for message in queue.missing
    where criteria.rules.exemptionsNeedEvidence || allowance?.canLose != true {
      guard let exemption = rules.exemption(for: message, in: queue) else {
        missing.append(message)
        continue
      }
      // The account reports these.
      if criteria.rules.keepsAccount { continue }
      let isCertain = exemption != .transientMessages || description.kind == .plain
      if queue.audit == .emptied { tally.exemptions.add(exemption, hasEvidence: isCertain) }
    }
    let isKnown = missing.isEmpty || (queue.audit == .emptied && !queue.mayHideMessages)
    guard template.isHealthy, queue.audit != .pending, queue.audit == .absent || isKnown else {
      return tally.unaudited += 1
    }
    tally.audited += 1
    if queue.audit == .absent {
      let problem = "was declared durable and never deleted, but no longer exists"
      tally.violations.add(witness(queue, of: description, problem))
    } else if let first = missing.first {
      let problem =
        "lost \(missing.count) of \(queue.confirmed.count) confirmed messages; "
        + "the first is number \(first)"
      var loss = witness(queue, of: description, problem)
      // It is about a message, although not one that the history's clients published.
      if criteria.rules.exemptionsNeedEvidence { loss.message = .foreign }
      tally.violations.add(loss)
    }
  }

  private func witness(
    _ queue: ChurnedQueue, of description: QueueDescription, _ problem: String
  ) -> Witness {
    let name = description.churnedName(node: queue.node, number: queue.number)
    return Witness(from: queue.began, to: queue.audited, text: "\(name) \(problem)")
  }
}
