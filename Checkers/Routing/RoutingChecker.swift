import Environment
package import Harness
package import Operations

/// Checks that a message reaches every queue whose binding was certainly in force from its publish
/// to its confirm, and none whose bindings certainly were not.
///
/// A returned message counts as confirmed. A message is missing only if the queue's client has
/// received a fence that was published after the confirm. Time is O(messages × queues).
package struct RoutingChecker: Checker {
  package static let name = "binding-routes"
  package static let guarantees: [Guarantee] = [.routing]

  private struct Template: Sendable {
    let description: QueueDescription
    var queues: [BoundQueue] = []
    var messages: [RoutedMessage] = []
    var places: [MessageID: Int] = [:]
    var phantoms: [Witness] = []
  }

  private struct Tally {
    var misroutes: ViolationLog
    /// Missing messages that their queue may have lost in a node failure.
    var losses: ViolationLog
    /// Pairs of a message and a queue that it had to reach and did, and that it must not reach.
    var owed = 0
    var barred = 0
    /// The pairs whose binding may or may not have been in force.
    var uncertain = 0
    var unaudited = 0
    var destroyed = 0
    var isTestedAfterFaults = false

    var untested: String? {
      if barred == 0 { return "no message was published past an unbound queue" }
      return isTestedAfterFaults ? nil : "no route was confirmed after the cluster had settled"
    }
  }

  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var stability: ClusterStability
  private var templates: [Template]

  package init(header: HistoryHeader, criteria: Criteria) {
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    stability = ClusterStability(header: header, criteria: criteria)
    templates = header.queues.filter(\.isRoutingTemplate).map { Template(description: $0) }
  }

  package mutating func observe(_ events: Span<TimedEvent>) throws(CheckerFailure) {
    if templates.isEmpty { return }
    for place in events.indices { try observe(events[place]) }
  }

  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    guard case .broker(let broker) = event.event, case .churn(let operation)? = broker.evidence,
      let routing = operation.routing
    else { return stability.observe(event) }
    let subjects =
      routing.function == .publish ? RoutingTable.routes.count : RoutingTable.bindings.count
    guard routing.version == 1, routing.subject ?? 0 < subjects, let node = broker.node,
      let place = templates.firstIndex(where: { $0.description.id == broker.queue })
    else {
      throw CheckerFailure(
        "the routing operation at \(event.at.text) is invalid, or from a later release")
    }
    Self.apply(operation, routing, on: node, at: event.at, to: &templates[place])
  }

  private static func apply(
    _ operation: ChurnOperation, _ routing: RoutingOperation, on node: NodeID, at now: Instant,
    to template: inout Template
  ) {
    let queue =
      template.queues.firstIndex { $0.number == operation.number } ?? template.queues.count
    if queue == template.queues.count {
      template.queues.append(BoundQueue(number: operation.number, home: node))
    }
    let id = MessageID(
      client: ClientID(operation.publisher ?? .max),
      sequence: UInt32(clamping: operation.message ?? .max))
    guard routing.function == .publish else {
      let isFence = template.queues[queue].observe(routing, operation.stage, id, on: node, at: now)
      guard routing.function == .receive, !isFence, template.places[id] == nil else { return }
      let name = template.queues[queue].name(template.description)
      return template.phantoms.append(
        Witness(
          from: now, to: now,
          text: "\(name) received a message that is corrupt or was never published"))
    }
    if operation.stage == .invoke {
      template.places[id] = template.messages.count
      template.messages.append(
        RoutedMessage(id: id, route: routing.subject ?? 0, node: node, start: now))
    } else if let place = template.places[id],
      operation.stage == .ok || operation.stage == .returned
    {
      template.messages[place].end = now
      template.messages[place].isReturned = operation.stage == .returned
    }
  }

  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    var accounts: [QueueAccount] = []
    let findings = templates.map { template in
      let stability = stability.concluded(for: template.description.kind)
      let empty = ViolationLog(limit: criteria.witnessLimit)
      var tally = Tally(misroutes: empty, losses: empty)
      for phantom in template.phantoms { tally.misroutes.add(phantom) }
      var unjudged = 0
      for message in template.messages {
        let before = tally.uncertain
        for queue in template.queues {
          check(message, queue, template.description, stability, &tally)
        }
        if tally.uncertain - before == max(1, template.queues.count) { unjudged += 1 }
      }
      if criteria.rules.keepsAccount {
        let placed = RoutingAccount(
          of: template.messages, in: template.queues, template: template.description, stability,
          criteria: criteria)
        accounts.append(placed.account)
      }
      tally.misroutes.add(tally.losses)
      // The minimum of confirmed messages is a demand on the steady traffic.
      return vacuity.finding(
        .routing, of: template.description.id, tally.misroutes,
        confirmed: criteria.minimumConfirmed,
        exercises: [Exercise(.deliveries, tally.owed)],
        untested: tally.untested
          ?? criteria.untestedReason(
            unjudged: unjudged, of: template.messages.count,
            "messages were published while all their bindings were uncertain"),
        doubt: tally.unaudited == 0
          ? nil : "\(tally.unaudited, "message") may be in queues that were not audited"
      ).exempting(
        [ExemptionCount(.destroyedReplicas, count: tally.destroyed, hasEvidence: false)],
        under: Rules())
    }
    var report = CheckerReport(findings: findings, measures: [])
    report.sideAccounts = accounts
    return report
  }

  private func check(
    _ message: RoutedMessage, _ queue: BoundQueue, _ template: QueueDescription,
    _ stability: ClusterStability, _ tally: inout Tally
  ) {
    let received = queue.received[message.id]
    guard let end = message.end ?? received else { return }
    let span = message.start...max(message.start, end)
    let isReplicated = queue.isDurable && template.kind.usesMajority
    switch queue.route(of: message, during: span, isReplicated: isReplicated, stability) {
    case .uncertain: tally.uncertain += 1
    case .unbound:
      tally.barred += 1
      guard let received else { return }
      tally.misroutes.add(
        message.witness(
          "reached \(queue.name(template)), which had no matching binding", to: received))
    case .bound(let binding, let since):
      // RabbitMQ does not route to a classic queue while it takes the queue's node for down.
      // `RoutingAccount` decides those messages.
      guard message.end != nil, isReplicated || stability.disturbances(in: span).isEmpty else {
        return
      }
      if stability.hasRecovered(by: message.start) { tally.isTestedAfterFaults = true }
      guard received == nil else { return tally.owed += 1 }
      guard let proof = message.isReturned && queue.isDurable ? end : queue.audit(after: span)
      else {
        if isReplicated || queue.owesAudit(since: message.start, stability) { tally.unaudited += 1 }
        return
      }
      let later =
        message.isReturned
        ? [] : stability.disturbances(in: message.start...max(message.start, proof))
      if !queue.isDurable, !later.isEmpty { return }
      if !isReplicated, later.contains(where: \.destroysData) { return tally.destroyed += 1 }
      var missing = message.witness(
        "was \(message.isReturned ? "returned" : "confirmed") and did not reach "
          + "\(queue.name(template)), which was bound by \(binding.pattern)"
          + (binding.isToRelay ? " through another exchange" : "") + " at \(since.text)", to: proof)
      missing.routeTrait = queue.trait(of: message, stability)
      guard later.contains(where: \.failsNodes) else { return tally.misroutes.add(missing) }
      missing.message = .foreign
      tally.losses.add(missing, distinguishedBy: stability.powerLosses)
    }
  }
}
