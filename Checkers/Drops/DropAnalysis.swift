import Environment
package import Harness
import Operations

/// Decides which missing messages a policy or a client choice explains, in O(n log n).
struct DropAnalysis: Sendable {
  /// For each missing message what can explain it; nil if it is lost.
  private(set) var exemptions: [Exemption?]
  /// The numbers of the messages whose exemption has evidence.
  private(set) var proven: Set<Int> = []
  /// What explains a message only if it was delivered unseen, by the message's number.
  private var exemptionsIfUnseen: [Int: Exemption] = [:]
  /// The passed-over messages that can have been delivered unseen.
  private var possiblyUnseen: Set<Int> = []
  /// The witnessed messages that a full queue can have dropped, if what filled it was lost later.
  private var behindLosses: Set<Int> = []
  private let missing: [MissingMessage]
  /// By queue: the stays of the messages that an operator removed.
  private let removed: [[Backlog.Stay]]
  private let log: DropLog
  private let index: HistoryIndex
  private let routes: DeadLetterRoutes

  init(
    _ missing: [MissingMessage], removed: [[Backlog.Stay]], log: DropLog, index: HistoryIndex,
    routes: DeadLetterRoutes,
    criteria: Criteria
  ) {
    self.missing = missing
    self.removed = removed
    self.log = log
    self.index = index
    self.routes = routes
    exemptions = Array(repeating: nil, count: missing.count)
    var numbers = Array(repeating: [Int](), count: index.queueCount)
    for number in missing.indices {
      for place in missing[number].path { numbers[place].append(number) }
    }
    var allowing: [(place: Int, drops: QueueDrops)] = []
    for (place, queue) in index.header.queues.enumerated() where !numbers[place].isEmpty {
      guard let allowance = criteria.allowance(of: queue.id) else { continue }
      let drops = QueueDrops(allowance, of: place, kind: queue.kind, in: log, rules: criteria.rules)
      explainSingly(numbers[place], drops)
      allowing.append((place, drops))
    }
    // These depend on which messages the other rules explain.
    for (place, drops) in allowing {
      if drops.allowance.policy.dropsHead { explainByLength(numbers[place], drops, of: place) }
      let direct = Set(numbers[place].filter { exemptions[$0] != nil })
      explainByUnseenDeliveries(numbers[place], drops)
      for number in numbers[place] {
        guard let exemption = exemptions[number],
          drops.hasEvidence(
            for: missing[number], wasFull: exemption == .lengthLimit && direct.contains(number))
        else { continue }
        proven.insert(number)
      }
      for number in numbers[place] where exemptions[number] == nil && criteria.rules.keepsAccount {
        exemptions[number] =
          behindLosses.contains(number)
          ? .lengthLimit : drops.dropBySecondMaster(of: missing[number])
      }
      // Links may fail and return between two polls, each time with an unseen delivery. The witness
      // shows the drop, but nothing shows that the limit was reached.
      guard drops.allowance.policy.deliveryLimit != nil else { continue }
      for number in numbers[place]
      where exemptions[number] == nil && log.witnessed.contains(missing[number].message)
        && drops.hazards.nodeFailures.occur(between: missing[number].invokedAt)
      {
        exemptions[number] = .deliveryLimit
      }
    }
    for (place, queue) in index.header.queues.enumerated()
    where criteria.allowance(of: queue.id)?.acknowledgesAutomatically == true {
      explainByUnansweredGets(numbers[place], of: place)
    }
  }

  private func candidates(_ numbers: [Int], _ drops: QueueDrops) -> [UnseenDeliveries.Candidate] {
    numbers.compactMap { number -> UnseenDeliveries.Candidate? in
      let message = missing[number]
      guard let passedAt = drops.passedOver(message) else { return nil }
      return UnseenDeliveries.Candidate(
        number: number, invokedAt: message.invokedAt, confirmedAt: message.confirmedAt,
        passedAt: passedAt)
    }
  }

  private mutating func explainSingly(_ numbers: [Int], _ drops: QueueDrops) {
    let possible = drops.unseen.possible(among: candidates(numbers, drops))
    possiblyUnseen.formUnion(possible)
    for number in numbers where exemptions[number]?.fate != .droppedByPolicy {
      let message = missing[number]
      if let exemption = drops.exemption(for: message, leftAt: drops.passedOver(message)) {
        exemptions[number] = exemption
      } else if possible.contains(number) {
        exemptionsIfUnseen[number] = drops.exemption(for: message, leftAt: nil)
      }
    }
  }

  /// Explains no more passed-over messages than can have been in flight.
  private mutating func explainByUnseenDeliveries(_ numbers: [Int], _ drops: QueueDrops) {
    let open = numbers.filter { exemptions[$0] == nil && exemptionsIfUnseen[$0] != nil }
    let matched = drops.unseen.most(among: candidates(open, drops))
    for number in open where matched.contains(number) {
      exemptions[number] = exemptionsIfUnseen[number]
    }
  }

  /// With automatic acks, each get without an answer may have removed one message.
  private mutating func explainByUnansweredGets(_ numbers: [Int], of place: Int) {
    let dequeues = log.queues[place].unansweredDequeues
    guard let first = dequeues.first else { return }
    let open = numbers.filter { exemptions[$0] == nil && missing[$0].goneAt >= first.at }
    for number in open.prefix(dequeues.count) { exemptions[number] = .automaticAcks }
  }

  private mutating func explainByLength(_ numbers: [Int], _ drops: QueueDrops, of place: Int) {
    guard let capacity = drops.allowance.capacity else { return }
    // Each dequeue without an answer may have removed a survivor unseen.
    let taken = drops.exposure.unansweredDequeues.count
    let survivors = self.survivors(numbers, drops, of: place)
    let arrivals = self.arrivals(numbers, drops)
    let backlog = Backlog(capacity: capacity - taken, survivors: survivors, arrivals: arrivals)
    var withLosses: Backlog?
    if drops.exposure.hasWitness, !drops.hazards.nodeFailures.incidents.isEmpty {
      let lost = numbers.filter { exemptions[$0] == nil }.map { missing[$0] }
        .filter { !log.witnessed.contains($0.message) }
        .map { Backlog.Stay(from: $0.invokedAt, until: $0.goneAt) }
      withLosses = Backlog(
        capacity: capacity - taken, survivors: survivors + lost, arrivals: arrivals)
    }
    // Dead letters arrive at times that clients cannot observe.
    let isObserved = !index.receivesDeadLetters(index.header.queues[place].id)
    for number in numbers {
      let leftAt = isObserved ? drops.passedOver(missing[number]) : nil
      let publishedAt = missing[number].invokedAt
      if backlog.canDrop(publishedAt: publishedAt, leftAt: leftAt) {
        exemptions[number] = .lengthLimit
      } else if possiblyUnseen.contains(number),
        backlog.canDrop(publishedAt: publishedAt, leftAt: nil)
      {
        exemptionsIfUnseen[number] = .lengthLimit
      }
      if log.witnessed.contains(missing[number].message),
        withLosses?.canDrop(publishedAt: publishedAt, leftAt: leftAt) == true
      {
        behindLosses.insert(number)
      }
    }
  }

  /// The messages that left the queue in another way than by its length limit, or can have.
  private func survivors(_ numbers: [Int], _ drops: QueueDrops, of place: Int) -> [Backlog.Stay] {
    var stays = removed[place]
    for number in numbers where exemptions[number] != nil || exemptionsIfUnseen[number] != nil {
      let message = missing[number]
      let leftAt = possiblyUnseen.contains(number) ? nil : drops.passedOver(message)
      stays.append(Backlog.Stay(from: message.invokedAt, until: leftAt ?? message.goneAt))
    }
    for trace in drops.exposure.traces where trace.deliveries > 0 {
      // A dead letter may have been moved more than once.
      let copies = trace.isDeadLetter ? trace.deliveries : 1
      stays.append(Backlog.Stay(from: trace.invokedAt, until: trace.lastReceivedAt, count: copies))
    }
    let goneAt = numbers.map { missing[$0].goneAt }.max() ?? 0
    for source in log.queues.indices where routes[source].contains(place) {
      for trace in log.queues[source].traces
      where trace.confirmedAt == .max && !trace.hasFailed && !trace.isDeadLetter {
        guard let until = vanishing(trace, before: goneAt, drops, of: place),
          until >= trace.invokedAt
        else { continue }
        stays.append(Backlog.Stay(from: trace.invokedAt, until: until))
      }
    }
    return stays
  }

  /// Until when an unconfirmed message can have stayed and then disappeared, other than by the
  /// length limit; nil if it cannot have.
  private func vanishing(
    _ trace: QueueExposure.Trace, before goneAt: Int64, _ drops: QueueDrops, of place: Int
  ) -> Int64? {
    let allowance = drops.allowance
    let isDisturbed = !log.disturbance.isNone
    let stay = Duration.nanoseconds(goneAt - trace.invokedAt)
    if allowance.canExpire(within: stay, isDisturbed: drops.hazards.mayExpireEarly)
      || allowance.clientsCanLose || allowance.isEmptiedByOperator
      || allowance.policy.deliveryLimit != nil
    {
      return goneAt
    }
    // A classic queue that crashes may have stored a drop, but not the publishes that caused it.
    guard isDisturbed, trace.deliveries == 0, index.header.queues[place].kind != .quorum else {
      return nil
    }
    return log.lastDisturbedAt
  }

  /// A message joins the back of the queue before its confirm, and maybe when it is requeued.
  private func arrivals(_ numbers: [Int], _ drops: QueueDrops) -> [Backlog.Stay] {
    let exposure = drops.exposure
    let disappeared = Set(numbers.map { exposure.places[missing[$0].message] ?? -1 })
    var stays: [Backlog.Stay] = []
    for (place, trace) in exposure.traces.enumerated() where !trace.hasFailed {
      var until = trace.confirmedAt
      // What a failure left unconfirmed has arrived, if at all, once the cluster has recovered.
      if until == .max, trace.invokedAt <= log.lastDisturbedAt { until = drops.settledAt }
      if trace.deliveries > 1 { until = max(until, trace.lastReceivedAt) }
      if trace.deliveries > 0, disappeared.contains(place) { until = .max }
      stays.append(Backlog.Stay(from: trace.invokedAt, until: until))
    }
    return stays
  }
}

extension Exemption {
  /// The outcome of a missing message that it explains.
  package var fate: Fate {
    switch self {
    case .automaticAcks, .transientMessages, .deletedQueue, .transientQueue, .discarded, .purged:
      .lostByClientChoice
    case .destroyedReplicas, .undoneDeclare: .undrained
    default: .droppedByPolicy
    }
  }
}
