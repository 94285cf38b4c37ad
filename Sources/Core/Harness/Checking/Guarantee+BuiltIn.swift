extension Guarantee {
  /// Every confirmed message is delivered by the end of a proved drain.
  public static var atLeastOnce: Guarantee { Guarantee(.atLeastOnce) }
  /// Every confirmed message that left its queue by expiry or rejection is delivered from the
  /// queue of its dead letters; promised only by queues that have one.
  public static var deadLetters: Guarantee { Guarantee(.deadLetters) }
  /// Nothing is delivered that nobody published, or whose publish certainly failed.
  public static var integrity: Guarantee { Guarantee(.integrity) }
  /// Second and later deliveries of a message are flagged as redelivered.
  public static var flaggedRedelivery: Guarantee { Guarantee(.flaggedRedelivery) }
  /// Nothing is delivered after its ack was settled.
  public static var noResurrection: Guarantee { Guarantee(.noResurrection) }
  /// At most one consumer holds a message at any instant.
  public static var exclusiveHold: Guarantee { Guarantee(.exclusiveHold) }
  /// First deliveries of one publisher to one consumer come in publishing order.
  public static var channelOrder: Guarantee { Guarantee(.channelOrder) }
  /// A consumer never holds more unsettled messages than its prefetch allows.
  public static var prefetch: Guarantee { Guarantee(.prefetch) }
  /// Every sequence number is answered exactly once, a return comes before its confirm.
  public static var confirmProtocol: Guarantee { Guarantee(.confirmProtocol) }
  /// What the broker sends keeps to the protocol: whole frames that are due, tags that grow on each
  /// channel, and nothing to whom nobody may get anything.
  public static var deliveryProtocol: Guarantee { Guarantee(.deliveryProtocol) }
  /// The longest span of offered and unsuccessful operations stays below the plan's bound.
  public static var boundedUnavailability: Guarantee { Guarantee(.boundedUnavailability) }
  /// After the faults the queue can be emptied, and proved empty, within the plan's deadline.
  public static var eventualDrain: Guarantee { Guarantee(.eventualDrain) }
  /// The broker logs no crash and no inconsistency of its own.
  public static var cleanLogs: Guarantee { Guarantee(.cleanLogs) }
  /// Publishes and dequeues are those of one first-in-first-out queue, each done at one instant.
  public static var linearizableFIFO: Guarantee { Guarantee(.linearizableFIFO) }
  /// Publishes and dequeues are those of one unordered queue, each done at one instant.
  public static var linearizableBag: Guarantee { Guarantee(.linearizableBag) }
  /// A message's publish, deliveries, returns and ack can be put at instants in their order.
  public static var feasibleChains: Guarantee { Guarantee(.feasibleChains) }
  /// Nothing is surely ready in a queue all the time in which it answers that it is empty.
  public static var emptyWhileReady: Guarantee { Guarantee(.emptyWhileReady) }
  /// A consumer that remembers what it has done does each confirmed message once, and none twice.
  public static var exactlyOnceEffect: Guarantee { Guarantee(.exactlyOnceEffect) }
  /// A message that was given back goes where the broker's policy says; nothing overtakes another.
  public static var requeuePosition: Guarantee { Guarantee(.requeuePosition) }
  /// Once nothing moves any more all replicas of a queue hold the same number of messages.
  public static var replicasAgree: Guarantee { Guarantee(.replicasAgree) }
  /// The replicas of a quorum queue apply the same commands and reach the same state.
  public static var stateMachineSafety: Guarantee { Guarantee(.stateMachineSafety) }
  /// A drained quorum queue frees its disk space, and holds no dead letters.
  public static var diskReclaimed: Guarantee { Guarantee(.diskReclaimed) }
  /// The broker closes no connection or channel with an internal error, unless a fault reached it.
  public static var noInternalErrors: Guarantee { Guarantee(.noInternalErrors) }
  /// When the leader of a mirrored queue is gone, the oldest mirror that is left leads it.
  public static var oldestPromoted: Guarantee { Guarantee(.oldestPromoted) }
  /// Once nothing moves any more every unacknowledged message is in the hands of a live session.
  public static var noOrphans: Guarantee { Guarantee(.noOrphans) }
  /// After the last fault has ended, the cluster is whole again, if its partition mode says so.
  public static var clusterRecovers: Guarantee { Guarantee(.clusterRecovers) }
  /// Clients of healthy nodes get confirms and deliveries again, also while a minority is down.
  public static var progress: Guarantee { Guarantee(.progress) }
  /// A queue with a single active consumer delivers to one consumer at a time.
  public static var singleActive: Guarantee { Guarantee(.singleActive) }
  /// A declared durable queue keeps its confirmed messages, and a deleted one does not come back.
  public static var queueLifecycle: Guarantee { Guarantee(.queueLifecycle) }
  // These are not public, because a program may have added members with the same names.
  package static var stableOffsets: Guarantee { Guarantee(.stableOffsets) }
  package static var noSkips: Guarantee { Guarantee(.noSkips) }
  package static var routing: Guarantee { Guarantee(.routing) }
  package static var queueLimits: Guarantee { Guarantee(.queueLimits) }
  package static var deadLetterOrder: Guarantee { Guarantee(.deadLetterOrder) }
  package static var priorityOrder: Guarantee { Guarantee(.priorityOrder) }
  package static var finalRemoval: Guarantee { Guarantee(.finalRemoval) }
}
