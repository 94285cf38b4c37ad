import Harness

extension Claim {
  /// What a violation means for the users of a queue, as a sentence.
  package var consequence: String {
    guard case .guarantee(let guarantee) = self else {
      return Claim.guarantee(.stateMachineSafety).consequence
    }
    return Self.consequences.first { $0.guarantees.contains(guarantee) }?.text
      ?? "Applications cannot rely on this: \(guarantee.facts.promise)."
  }

  /// Whether confirmed messages are gone if it is violated.
  package var isAboutLoss: Bool { self == .noLoss || self == .guarantee(.deadLetters) }

  /// Whether a violation can lose confirmed messages, even if the run lost none.
  package var risksLoss: Bool {
    guard case .guarantee(let guarantee) = self else { return true }
    return isAboutLoss || [.stateMachineSafety, .replicasAgree].contains(guarantee)
  }

  private static let consequences: [(guarantees: [Guarantee], text: String)] = [
    ([.atLeastOnce], "Confirmed messages can be lost."),
    ([.deadLetters], "Expired or rejected messages can be lost instead of dead-lettered."),
    ([.stateMachineSafety, .replicasAgree], "Replicas can diverge, and lose confirmed messages."),
    ([.integrity], "Consumers can get messages that are corrupt or were never published."),
    ([.flaggedRedelivery], "Consumers cannot recognise duplicates by the redelivered flag."),
    ([.noResurrection], "A message can be processed again after its ack."),
    ([.exclusiveHold, .feasibleChains], "Two consumers can process one message at the same time."),
    (
      [.channelOrder, .requeuePosition, .priorityOrder, .deadLetterOrder],
      "Messages can arrive out of order."
    ),
    ([.prefetch], "A consumer can get more messages than it asked for."),
    ([.confirmProtocol], "A publisher can wait for ever for a confirm, or get a wrong one."),
    ([.deliveryProtocol], "Client libraries can fail on what the broker sends."),
    ([.boundedUnavailability], "Publishers can wait longer for confirms than you allow."),
    ([.eventualDrain, .noOrphans], "Messages can stay stuck in the queue after the faults end."),
    ([.progress], "Clients can stall although their nodes are healthy."),
    ([.cleanLogs], "Broker processes can crash, which interrupts their clients."),
    ([.noInternalErrors], "Clients can lose their connections or channels to an internal error."),
    (
      [.linearizableFIFO, .linearizableBag],
      "Clients can see messages reordered, repeated or missing, as no single queue would show them."
    ),
    ([.emptyWhileReady], "A poll can find the queue empty although it has messages."),
    ([.exactlyOnceEffect], "A message can be processed twice or never, despite deduplication."),
    ([.oldestPromoted], "A mirror with fewer messages can take over."),
    ([.clusterRecovers], "The cluster can stay broken until an operator repairs it."),
    ([.singleActive], "Two consumers can be active at once."),
    ([.queueLifecycle], "Queues or their messages can vanish, and deleted queues can come back."),
    ([.stableOffsets], "Readers can find different messages at one offset."),
    ([.noSkips], "Readers can miss messages."),
    ([.routing], "A confirmed message can miss a bound queue, or reach one that is not bound."),
    ([.diskReclaimed], "Disks can fill up although the queue is empty."),
    ([.queueLimits], "A queue can exceed its limits, or drop and nack messages within them."),
    ([.finalRemoval], "Purged or deleted messages can still be delivered."),
  ]
}
