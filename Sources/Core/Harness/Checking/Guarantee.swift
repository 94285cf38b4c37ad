/// The guarantees that every program has; docs/reference/guarantees.md defines them.
///
/// Each case has a documented public member of `Guarantee`, in Guarantee+BuiltIn.swift. Its text
/// for reports is in its `GuaranteeFacts`, below.
enum BuiltInGuarantee: String, Hashable, Sendable, CaseIterable {
  case atLeastOnce = "at-least-once"
  case deadLetters = "dead-letters"
  case integrity
  case flaggedRedelivery = "flagged-redelivery"
  case noResurrection = "no-resurrection"
  case exclusiveHold = "exclusive-hold"
  case channelOrder = "channel-order"
  case prefetch
  case confirmProtocol = "confirm-protocol"
  case deliveryProtocol = "delivery-protocol"
  case boundedUnavailability = "bounded-unavailability"
  case eventualDrain = "eventual-drain"
  case cleanLogs = "clean-logs"
  case linearizableFIFO = "linearizable-fifo"
  case linearizableBag = "linearizable-bag"
  case feasibleChains = "feasible-chains"
  case emptyWhileReady = "empty-while-ready"
  case exactlyOnceEffect = "exactly-once-effect"
  case requeuePosition = "requeue-position"
  case replicasAgree = "replicas-agree"
  case oldestPromoted = "oldest-promoted"
  case noOrphans = "no-orphans"
  case clusterRecovers = "cluster-recovers"
  case progress
  case singleActive = "single-active"
  case queueLifecycle = "queue-lifecycle"
  case stableOffsets = "stable-offsets"
  case noSkips = "no-skipped-offsets"
  case routing = "binding-routes"
  case stateMachineSafety = "state-machine-safety"
  case diskReclaimed = "disk-reclaimed"
  case noInternalErrors = "no-internal-errors"
  case queueLimits = "queue-limits"
  case deadLetterOrder = "dead-letter-order"
  case priorityOrder = "priority-order"
  case finalRemoval = "final-removal"
}

extension BuiltInGuarantee {
  /// What is known of it besides how it is judged.
  var facts: GuaranteeFacts {
    switch self {
    case .atLeastOnce: .atLeastOnce
    case .deadLetters: .deadLetters
    case .integrity: .integrity
    case .flaggedRedelivery: .flaggedRedelivery
    case .noResurrection: .noResurrection
    case .exclusiveHold: .exclusiveHold
    case .channelOrder: .channelOrder
    case .prefetch: .prefetch
    case .confirmProtocol: .confirmProtocol
    case .deliveryProtocol: .deliveryProtocol
    case .boundedUnavailability: .boundedUnavailability
    case .eventualDrain: .eventualDrain
    case .cleanLogs: .cleanLogs
    case .linearizableFIFO: .linearizableFIFO
    case .linearizableBag: .linearizableBag
    case .feasibleChains: .feasibleChains
    case .emptyWhileReady: .emptyWhileReady
    case .exactlyOnceEffect: .exactlyOnceEffect
    case .requeuePosition: .requeuePosition
    case .replicasAgree: .replicasAgree
    case .oldestPromoted: .oldestPromoted
    case .noOrphans: .noOrphans
    case .clusterRecovers: .clusterRecovers
    case .progress: .progress
    case .singleActive: .singleActive
    case .queueLifecycle: .queueLifecycle
    case .stableOffsets: .stableOffsets
    case .noSkips: .noSkips
    case .routing: .routing
    case .stateMachineSafety: .stateMachineSafety
    case .diskReclaimed: .diskReclaimed
    case .noInternalErrors: .noInternalErrors
    case .queueLimits: .queueLimits
    case .deadLetterOrder: .deadLetterOrder
    case .priorityOrder: .priorityOrder
    case .finalRemoval: .finalRemoval
    }
  }
}

extension Guarantee {
  /// What a run needs in order to test it, in Markdown; nil for an added guarantee.
  package var prerequisite: String? { facts.prerequisite }
}

extension GuaranteeFacts {
  fileprivate static let atLeastOnce = GuaranteeFacts(
    promise: "every confirmed message is delivered",
    needs: "a queue confirmed empty",
    violation: "# confirmed message was lost: never delivered, or gone after a delivery "
      + "that did not consume it.",
    "# confirmed messages were lost: never delivered, or gone after a delivery that did not "
      + "consume them.",
    undelivered: Sentence(
      one: "# confirmed message was never delivered, and the queue was empty at the end.",
      many: "# confirmed messages were never delivered, and the queue was empty at the end."),
    evidence: .any, excerpt: ExcerptRules(.unreceived, doubts: .all, keeps: .unseenSettlements))

  fileprivate static let deadLetters = GuaranteeFacts(
    promise: "expired and rejected messages reach the dead-letter queue",
    needs: "a discard or dead letter",
    violation: "# message is missing from the dead-letter queue.",
    "# messages are missing from the dead-letter queue.",
    excerpt: ExcerptRules(.unreceived, doubts: .all, keeps: .unseenSettlements))

  fileprivate static let integrity = GuaranteeFacts(
    promise: "only published messages are delivered, and they arrive intact",
    needs: "deliveries",
    violation: "# delivery was of a message that was corrupted, was never published, or whose "
      + "publish definitely failed.",
    "# deliveries were of messages that were corrupted, were never published, or whose publish "
      + "definitely failed.",
    evidence: .any, excerpt: ExcerptRules(.none))

  fileprivate static let flaggedRedelivery = GuaranteeFacts(
    promise: "redeliveries have the redelivered flag set, and definite first deliveries do not",
    needs: "a duplicate or requeue",
    violation: "# message was redelivered without the redelivered flag, or had it on first "
      + "delivery.",
    "# messages were redelivered without the redelivered flag, or had it on first delivery.",
    evidence: .flags,
    excerpt: ExcerptRules(
      .nearest,
      keeps: [.faults, .disturbances, .consumerLosses, .consumes, .hiddenDeliveries]))

  fileprivate static let noResurrection = GuaranteeFacts(
    promise: "no message is redelivered after its ack has taken effect",
    needs: "a final ack, then a delivery or disturbance",
    violation: "# message was redelivered after its ack had taken effect.",
    "# messages were redelivered after their acks had taken effect.",
    excerpt: ExcerptRules(
      .nearest, doubts: .all,
      keeps: [.faults, .disturbances, .consumerLosses, .consumes, .unseenSettlements]))

  fileprivate static let exclusiveHold = GuaranteeFacts(
    promise: "one consumer at a time holds a message",
    needs: "a duplicate, or two consumers",
    violation: "# delivery was of a message that another consumer held at the same time.",
    "# deliveries were of messages that another consumer held at the same time.",
    excerpt: ExcerptRules(.nearest, keeps: [.faults, .disturbances, .consumerLosses, .consumes]))

  fileprivate static let channelOrder = GuaranteeFacts(
    promise: "each publisher's messages are delivered in publish order",
    needs: "two first deliveries from one publisher to one channel",
    violation: "# message was delivered out of publish order.",
    "# messages were delivered out of publish order.",
    evidence: .flags,
    excerpt: ExcerptRules(
      .none, doubts: .all, keeps: [.faults, .disturbances, .consumerLosses, .consumes]))

  fileprivate static let prefetch = GuaranteeFacts(
    promise: "no consumer holds more unacked messages than its prefetch limit",
    needs: "a consumer that reached its limit",
    violation: "# delivery exceeded a consumer's prefetch limit.",
    "# deliveries exceeded a consumer's prefetch limit.",
    excerpt: ExcerptRules(.nearest, keeps: .consumes, dropsIdleConsumers: true))

  fileprivate static let confirmProtocol = GuaranteeFacts(
    promise: "every publish on a live connection is acked or nacked exactly once",
    needs: "answered publishes",
    violation: "# publisher confirm was missing, duplicated or out of order.",
    "# publisher confirms were missing, duplicated or out of order.",
    excerpt: ExcerptRules(.nearest, keeps: [.answers, .faults, .disturbances]))

  fileprivate static let deliveryProtocol = GuaranteeFacts(
    promise: "the broker follows AMQP: valid frames, increasing delivery tags, known consumers",
    needs: "deliveries",
    violation: "# AMQP protocol violation by the broker: an invalid or unexpected frame, a "
      + "delivery tag that did not increase, or a delivery to an unknown consumer.",
    "# AMQP protocol violations by the broker: invalid or unexpected frames, delivery tags that "
      + "did not increase, or deliveries to unknown consumers.",
    excerpt: ExcerptRules(.nearest, keeps: [.consumes, .breaches]))

  fileprivate static let boundedUnavailability = GuaranteeFacts(
    promise: "no outage exceeds the limit",
    needs: "a load longer than the limit",
    violation: "# outage exceeded the limit: publishers kept trying and got no confirms.",
    "# outages exceeded the limit: publishers kept trying and got no confirms.",
    evidence: .times,
    excerpt: ExcerptRules(
      .unfinished,
      reducing: .nothing("an outage depends on every other publish in its interval")
    ))

  fileprivate static let eventualDrain = GuaranteeFacts(
    promise: "the queue can be drained after the faults",
    needs: "a drain",
    violation: "The queue could not be drained and confirmed empty before the deadline.",
    excerpt: ExcerptRules(.none, reducing: .allMessages, keeps: [.proofs, .consumes]))

  fileprivate static let cleanLogs = GuaranteeFacts(
    promise: "the broker logs no crashes or internal inconsistencies",
    needs: "complete logs",
    violation: "# broker log line reports a crash or an internal inconsistency.",
    "# broker log lines report a crash or an internal inconsistency.",
    excerpt: ExcerptRules(.none, reducing: .allMessages, keeps: .logs))

  fileprivate static let linearizableFIFO = GuaranteeFacts(
    promise: "the queue is linearizable as a FIFO queue",
    needs: "consumers, and no dead-lettering",
    violation: "The history is not linearizable as a FIFO queue.",
    evidence: .any, excerpt: .ofLinearizability)

  fileprivate static let linearizableBag = GuaranteeFacts(
    promise: "the queue is linearizable as an unordered queue",
    needs: "consumers, and no dead-lettering",
    violation: "The history is not linearizable, even if message order is ignored.",
    evidence: .any, excerpt: .ofLinearizability)

  fileprivate static let feasibleChains = GuaranteeFacts(
    promise: "a message is redelivered only after it was requeued",
    needs: "a duplicate outside a disturbance",
    violation: "# delivery was of a message that a consumer definitely still held.",
    "# deliveries were of messages that a consumer definitely still held.",
    excerpt: ExcerptRules(
      .nearest, doubts: .all, keeps: [.faults, .disturbances, .consumes]))

  fileprivate static let emptyWhileReady = GuaranteeFacts(
    promise: "the queue is never reported empty while a message is ready",
    needs: "an empty reply",
    violation: "# dequeue found the queue empty while a message was definitely ready.",
    "# dequeues found the queue empty while a message was definitely ready.",
    excerpt: ExcerptRules(
      .nearest, doubts: .all, keeps: [.faults, .disturbances, .consumes]))

  fileprivate static let exactlyOnceEffect = GuaranteeFacts(
    promise: "a deduplicating consumer processes each confirmed message exactly once",
    needs: "acks, and a queue confirmed empty",
    violation: "# message was never processed, or was processed twice despite deduplication.",
    "# messages were never processed, or were processed twice despite deduplication.",
    excerpt: ExcerptRules(
      .nearest, doubts: .all, keeps: [.faults, .disturbances, .consumes, .unseenSettlements]))

  fileprivate static let requeuePosition = GuaranteeFacts(
    promise: "requeued messages return to the expected position, and none is overtaken",
    needs: "a requeue at a known time, outside a disturbance",
    violation: "# delivery overtook a ready message that was ahead of it in the queue.",
    "# deliveries overtook a ready message that was ahead of them in the queue.",
    excerpt: ExcerptRules(
      .nearest, doubts: .all, keeps: [.faults, .disturbances, .consumes]))

  fileprivate static let replicasAgree = GuaranteeFacts(
    promise: "all replicas hold the same number of messages once the queue is idle",
    needs: "several replicas, and five idle seconds",
    violation: "The replicas diverged: they held different numbers of messages at the end.",
    excerpt: ExcerptRules(
      .none,
      reducing: .nothing(
        "replicas are compared only when the queue is idle, which depends on every message"),
      keeps: .proofs))

  fileprivate static let stateMachineSafety = GuaranteeFacts(
    promise: "the replicas of a quorum queue keep Raft's rules and reach the same state",
    needs: "`--trace`",
    violation:
      "The replicas diverged, or broke a rule of Raft that keeps them from diverging.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("its evidence is in the traces, not in the history"),
      keeps: .faults))

  fileprivate static let diskReclaimed = GuaranteeFacts(
    promise: "a drained quorum queue frees its disk space, and holds no dead letters",
    needs: "enough messages for a snapshot, on RabbitMQ nodes that Stoat starts",
    violation: "The queue kept disk space or dead letters after the drain.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("its evidence is in storage.json, not in the history"),
      keeps: .faults))

  fileprivate static let noInternalErrors = GuaranteeFacts(
    promise: "the broker closes no connection or channel with an internal error",
    needs: "confirmed messages",
    violation: "# connection or channel was closed with an internal error that no fault explains.",
    "# connections or channels were closed with an internal error that no fault explains.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("a crash can depend on any earlier operation"), keeps: .faults))

  fileprivate static let oldestPromoted = GuaranteeFacts(
    promise: "the oldest surviving mirror is promoted when the leader fails",
    needs: "a promotion with two candidates",
    violation: "# promotion skipped an older mirror that was available.",
    "# promotions skipped an older mirror that was available.",
    excerpt: ExcerptRules(.none, reducing: .allMessages, keeps: [.faults, .disturbances]))

  fileprivate static let stableOffsets = GuaranteeFacts(
    promise: "a stream offset holds the same message for every reader and replica",
    needs: "a stream offset that is read twice",
    violation: "# read found another message at an offset than an earlier read.",
    "# reads found another message at an offset than an earlier read.",
    excerpt: .ofStreams)

  fileprivate static let noSkips = GuaranteeFacts(
    promise: "no reader of a stream skips a message",
    needs: "deliveries from a stream",
    violation: "# delivery skipped earlier messages.", "# deliveries skipped earlier messages.",
    excerpt: .ofStreams)

  fileprivate static let routing = GuaranteeFacts(
    promise: "a confirmed message reaches exactly the queues that are bound for it",
    needs: "the workload `routing`",
    violation: "# message missed a bound queue, or reached one that was not bound.",
    "# times, a message missed a bound queue, or reached one that was not bound.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("a route depends on every earlier change of the bindings"),
      keeps: .faults))

  fileprivate static let noOrphans = GuaranteeFacts(
    promise: "every unacked message is held by a live consumer",
    needs: "five idle seconds, and no lost channel for 45 s",
    violation: "# message was stuck unacked, held by no live consumer.",
    "# messages were stuck unacked, held by no live consumer.",
    excerpt: ExcerptRules(
      .none,
      reducing: .nothing(
        "the unacked count is compared with the messages held by all sessions"),
      keeps: .proofs))

  fileprivate static let singleActive = GuaranteeFacts(
    promise: "a single-active-consumer queue delivers to one consumer at a time",
    needs: "a delivery while another consumer waits",
    violation: "# time, two consumers of a single-active-consumer queue were active together.",
    "# times, two consumers of a single-active-consumer queue were active together.",
    excerpt: ExcerptRules(.nearest, keeps: [.faults, .disturbances, .consumes]))

  fileprivate static let queueLifecycle = GuaranteeFacts(
    promise: "declared durable queues keep their messages, and deleted queues stay deleted",
    needs: "the workload `queue-churn`",
    violation: "# churned queue vanished, lost confirmed messages, or came back after its delete.",
    "# churned queues vanished, lost confirmed messages, or came back after their deletes.",
    excerpt: ExcerptRules(.none, reducing: .allMessages, keeps: [.faults, .disturbances, .proofs]))
}
