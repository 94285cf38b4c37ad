/// A reason why something that looks like a violation does not count as one.
///
/// The raw value is its name in results.json. Each case has a row in the tests' detection matrix,
/// which shows that planted bugs still fail under it.
package enum Exemption: String, Hashable, Sendable, CaseIterable {
  case messageTTL = "message-ttl"
  case lengthLimit = "length-limit"
  case deliveryLimit = "delivery-limit"
  case automaticAcks = "automatic-acks"
  case transientMessages = "transient-messages"
  case destroyedReplicas = "destroyed-replicas"
  case rejectedPublishes = "rejected-publishes"
  case requeuedMessages = "requeued-messages"
  case cancelledConsumer = "cancelled-consumer"
  case consumerTimeout = "consumer-timeout"
  case consumerFailover = "consumer-failover"
  case metadataPartition = "metadata-partition"
  case manualRecovery = "manual-recovery"
  case streamRetention = "stream-retention"
  case deadLetterHandover = "at-most-once-dead-letters"
  case deletedQueue = "deleted-queue"
  case transientQueue = "transient-queue"
  case undoneDeclare = "undone-declare"
  case unreachableQueue = "unreachable-queue"
  case discarded
  case lostAck = "lost-ack"
  case unroutedDeadLetter = "unrouted-dead-letter"
  case purged
  // These leave the guarantee violated, and only keep it from failing a command.
  case documentedLoss = "documented-loss"
  case expectation

  /// What it covers and why, as a noun and the words that follow it.
  package var coverage: (unit: String, cause: String) {
    switch self {
    case .messageTTL: ("message", "expired")
    case .lengthLimit: ("message", "dropped from a full queue")
    case .deliveryLimit: ("message", "dropped at the delivery limit")
    case .automaticAcks: ("message", "lost in flight with automatic acks")
    case .transientMessages: ("transient message", "lost when a node stopped")
    case .destroyedReplicas: ("violation", "caused by faults that erased the replicas")
    case .rejectedPublishes: ("nack", "sent by a queue that rejects publishes when full")
    case .requeuedMessages: ("message", "delivered again after a requeue or a node failure")
    case .cancelledConsumer: ("message", "requeued unseen when a consumer was cancelled")
    case .consumerTimeout: ("message", "requeued while a timed-out consumer still held it")
    case .consumerFailover: ("consumer pair", "active in turns after a node failure")
    case .metadataPartition: ("queue", "declared or deleted on the losing side of a partition")
    case .manualRecovery: ("cluster failure", "left for an operator to repair")
    case .streamRetention: ("message", "removed by the stream's retention")
    case .deadLetterHandover: ("message", "lost in at-most-once dead-lettering during a failure")
    case .deletedQueue: ("message", "removed when a client deleted the queue")
    case .transientQueue: ("message", "gone with a transient queue")
    case .undoneDeclare: ("message", "gone with a queue whose declare a partition undid")
    case .unreachableQueue: ("message", "not routed to a queue whose node was unreachable")
    case .lostAck: ("message", "delivered again after a failure that can lose its ack")
    case .discarded: ("message", "rejected by a program, without a dead-letter exchange")
    case .unroutedDeadLetter: ("message", "dead-lettered to no queue")
    case .purged: ("message", "removed by a purge")
    case .documentedLoss: ("violation", "documented for the queue type when nodes fail")
    case .expectation: ("violation", "predicted by the expectation")
    }
  }
}

/// How often an exemption applied to one guarantee of one queue.
package struct ExemptionCount: Hashable, Sendable {
  package var exemption: Exemption
  package var count: Int
  /// False if the exemption only could explain them. The guarantee is then not held.
  package var hasEvidence: Bool

  package init(_ exemption: Exemption, count: Int, hasEvidence: Bool) {
    self.exemption = exemption
    self.count = count
    self.hasEvidence = hasEvidence
  }

  /// Such as `12 messages possibly expired (message-ttl)`.
  package var text: String {
    let (unit, cause) = exemption.coverage
    return "\(count) \(unit)\(count == 1 ? "" : "s") \(hasEvidence ? "" : "possibly ")\(cause) "
      + "(\(exemption.rawValue))"
  }
}

extension [ExemptionCount] {
  package mutating func add(_ exemption: Exemption, count: Int = 1, hasEvidence: Bool) {
    if let index = firstIndex(where: { $0.exemption == exemption && $0.hasEvidence == hasEvidence })
    {
      self[index].count += count
    } else if count > 0 {
      append(ExemptionCount(exemption, count: count, hasEvidence: hasEvidence))
    }
  }
}

extension Finding {
  /// The finding with these exemptions. One without evidence turns `held` into `unknown`.
  package func exempting(_ counts: [ExemptionCount], under rules: Rules) -> Finding {
    guard rules.exemptionsNeedEvidence else { return self }
    var finding = self
    finding.exemptions += counts.filter { $0.count > 0 }
    let open = finding.exemptions.filter { !$0.hasEvidence }.map(\.text)
    if judgement == .held, !open.isEmpty {
      finding.judgement = .unknown(open.joined(separator: ", ") + "; no evidence rules out a bug")
    }
    return finding
  }
}
