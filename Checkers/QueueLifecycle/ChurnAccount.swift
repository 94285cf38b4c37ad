import Environment
import Harness
import Operations

/// Places the confirmed messages of the queues that were churned with one template.
struct ChurnAccount {
  private let template: QueueDescription
  private let queues: [ChurnedQueue]
  private let hazards: any MetadataHazards
  private let criteria: Criteria
  /// Whether the cluster was healthy during the audit, so that it hid no queue.
  private let isHealthy: Bool
  /// Whether an unused queue may expire, as on an attached cluster.
  private let mayExpire: (ChurnedQueue) -> Bool
  private let allowance: QueueAllowance?
  private let capacity: Int?
  /// By node: the last indeterminate operation of its client.
  private let lastDoubts: [NodeID: Instant]

  init(
    of queues: [ChurnedQueue], template: QueueDescription, hazards: any MetadataHazards,
    criteria: Criteria, isHealthy: Bool, mayExpire: @escaping (ChurnedQueue) -> Bool
  ) {
    self.template = template
    self.queues = queues
    self.hazards = hazards
    self.criteria = criteria
    self.isHealthy = isHealthy
    self.mayExpire = mayExpire
    allowance = criteria.allowance(of: template.id)
    capacity = allowance.flatMap { allowance in
      guard allowance.policy.dropsHead else { return nil }
      return !criteria.rules.keepsAccount
        ? allowance.capacity : Self.capacity(under: allowance, of: template.kind, seenIn: queues)
    }
    lastDoubts = Dictionary(
      queues.compactMap { queue in queue.lastIndeterminate.map { (queue.node, $0) } },
      uniquingKeysWith: max)
  }

  var account: QueueAccount {
    var account = QueueAccount(queue: template.id)
    for queue in queues {
      let missing = queue.missing
      account.confirms += queue.confirmed.count
      account.delivered += queue.confirmed.count - missing.count
      var lost: [Int] = []
      // A probe is no part of the workload, so it counts only if it is missing.
      for number in missing + queue.missingProbes {
        let placement = place(number, in: queue)
        let message = MessageID(client: ClientID(.max), sequence: UInt32(clamping: number))
        let destination = QueueAccount.Destination.churned(node: queue.node, number: queue.number)
        account.missing.append(.init(message, in: destination, placement))
        if placement == .lost { lost.append(number) }
      }
      guard let first = lost.first, account.witnesses.count < criteria.witnessLimit else {
        continue
      }
      let name = template.churnedName(node: queue.node, number: queue.number)
      let text =
        "\(name) lost \(lost.count) of \(queue.confirmed.count) confirmed messages; "
        + "the first is number \(first)"
      account.witnesses.append(
        Witness(message: .foreign, from: queue.began, to: queue.audited, text: WitnessText(text)))
    }
    return account
  }

  private func place(_ message: Int, in queue: ChurnedQueue) -> QueueAccount.Placement {
    // A queue that the audit could read has survived its delete.
    if queue.mayBeDeleted, queue.audit != .emptied { return .dropped(.deletedQueue) }
    let isAbsent = isHealthy && queue.audit == .absent
    let isEmptied = isHealthy && queue.audit == .emptied
    // A transient queue ends with its node, and an exclusive one with its connection.
    if !queue.isDurable, mayHaveDisconnected(queue),
      queue.audit == .absent || (!isEmptied && hazards.faults.goneNodes.contains(queue.node))
    {
      return .dropped(.transientQueue)
    }
    let declared = queue.declared ?? queue.began
    let mayBeDestroyed = hazards.mayHaveDestroyed(template.kind, declared: declared)
    if isAbsent || isEmptied, let exemption = exemption(for: message, in: queue) {
      return dueDrop(of: message, in: queue).map { .dropped($0) }
        ?? .unaccounted(.possiblyDropped(exemption))
    }
    if queue.mayBeDeleted { return .unaccounted(.possiblyDropped(.deletedQueue)) }
    if mayBeDestroyed { return .unaccounted(.possiblyDropped(.destroyedReplicas)) }
    if isEmptied { return queue.mayHideMessages ? .unaccounted(.possiblyTaken) : .lost }
    guard isAbsent else { return .unaccounted(.notDrained) }
    if !queue.isDurable { return .unaccounted(.possiblyDropped(.transientQueue)) }
    if mayExpire(queue) { return .unaccounted(.notDrained) }
    return hazards.isBinding(declared) ? .lost : .unaccounted(.possiblyDropped(.undoneDeclare))
  }

  private func mayHaveDisconnected(_ queue: ChurnedQueue) -> Bool {
    hazards.mayHaveDisconnected(queue.node, since: queue.began, lastDoubt: lastDoubts[queue.node])
  }

  /// The policy or client choice that can remove a message from a queue without consumers.
  func exemption(for message: Int, in queue: ChurnedQueue) -> Exemption? {
    guard let allowance else { return nil }
    let age = queue.audited - (queue.published[message] ?? queue.began)
    if allowance.canExpire(
      within: age, isDisturbed: hazards.faults.hadNodeFailure || hazards.faults.hadClockFault)
    {
      return .messageTTL
    }
    // A full queue drops its oldest message. In a split brain, another master may have kept that.
    let mayBeOldest =
      !criteria.rules.keepsAccount || template.kind == .mirrored
      || !queue.keptPredecessor(of: message)
    if let capacity, mayBeOldest, queue.successors(of: message) >= capacity { return .lengthLimit }
    let published = queue.published[message] ?? queue.began
    return allowance.isTransient
      && hazards.mayLoseMemory(of: template.kind, on: queue.node, since: published)
      ? .transientMessages : nil
  }

  /// Why a correct queue must have dropped a message. Nobody consumes before the audit, so this
  /// needs no witness.
  private func dueDrop(of message: Int, in queue: ChurnedQueue) -> Exemption? {
    guard let allowance else { return nil }
    if let ttl = allowance.policy.messageTTL, queue.longestStay(of: message) >= ttl {
      return .messageTTL
    }
    if let capacity, !queue.keptPredecessor(of: message),
      queue.certainSuccessors(of: message) >= capacity
    {
      return .lengthLimit
    }
    // A classic queue lives on its client's node. A mirror may have kept the message.
    let published = queue.published[message] ?? queue.began
    let wasOnStoppedNode =
      template.kind == .plain && hazards.wasStopped(queue.node, after: published)
    return allowance.isTransient && wasOnStoppedNode ? .transientMessages : nil
  }

  /// How many churned messages certainly fit into a queue with a length limit.
  private static func capacity(
    under allowance: QueueAllowance, of kind: QueueKind, seenIn queues: [ChurnedQueue]
  ) -> Int? {
    guard let bytes = allowance.policy.maxLengthBytes else { return allowance.policy.maxLength }
    // Quorum queues may count the properties too. The fullest queue held its probe as well.
    let size = ChurnPlan.messageBytes + (kind == .quorum ? TestPlan.propertyBytes : 0)
    let fullest = queues.map { $0.leftovers + 1 }.max() ?? 0
    let fitting = min(max(bytes / size, fullest), bytes / ChurnPlan.messageBytes)
    return min(fitting, allowance.policy.maxLength ?? .max)
  }
}
