import Environment
import Harness
import Operations

/// Places the confirmed messages of the queues that were churned with one template.
struct ChurnAccount {
  let template: QueueDescription
  let hazards: MetadataHazards
  let criteria: Criteria
  /// Whether the cluster was healthy during the audit, so that it hid no queue.
  let isHealthy: Bool
  /// Whether an unused queue may expire, as on an attached cluster.
  let mayExpire: (ChurnedQueue) -> Bool

  func account(of queues: [ChurnedQueue]) -> QueueAccount {
    var account = QueueAccount(queue: template.id)
    for queue in queues {
      let missing = queue.missing
      account.confirms += queue.confirmed.count
      account.delivered += queue.confirmed.count - missing.count
      var lost: [Int] = []
      for number in missing {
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
    if !queue.isDurable, hazards.hadFault || hazards.hadNodeFailure,
      queue.audit == .absent || (!isEmptied && hazards.goneNodes.contains(queue.node))
    {
      return .dropped(.transientQueue)
    }
    let declared = queue.declared ?? queue.began
    let mayBeDestroyed = hazards.mayHaveDestroyed(template.kind, declared: declared)
    if isAbsent || isEmptied, let exemption = exemption(for: message, in: queue) {
      // Nobody consumes before the audit, so a correct queue must drop it, unless a mirror kept it.
      let isCertain = exemption != .transientMessages || template.kind == .plain
      return QueueAccount.Placement(exemption, hasEvidence: isCertain)
    }
    if queue.mayBeDeleted { return .unaccounted(.possiblyDropped(.deletedQueue)) }
    if mayBeDestroyed { return .unaccounted(.possiblyDropped(.destroyedReplicas)) }
    if isEmptied { return queue.mayHideMessages ? .unaccounted(.possiblyTaken) : .lost }
    guard isAbsent else { return .unaccounted(.notDrained) }
    if !queue.isDurable { return .unaccounted(.possiblyDropped(.transientQueue)) }
    if mayExpire(queue) { return .unaccounted(.notDrained) }
    return hazards.isBinding(declared) ? .lost : .unaccounted(.possiblyDropped(.undoneDeclare))
  }

  /// The policy or client choice that removes a message from a queue without consumers.
  func exemption(for message: Int, in queue: ChurnedQueue) -> Exemption? {
    guard let allowance = criteria.allowance(of: template.id) else { return nil }
    let age = queue.audited - (queue.published[message] ?? queue.began)
    if allowance.canExpire(
      within: age, isDisturbed: hazards.hadNodeFailure || hazards.hadClockFault)
    {
      return .messageTTL
    }
    if allowance.policy.dropsHead, queue.successors(of: message) >= (allowance.capacity ?? .max) {
      return .lengthLimit
    }
    return allowance.isTransient && hazards.hadNodeFailure ? .transientMessages : nil
  }
}
