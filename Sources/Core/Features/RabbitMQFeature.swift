package import Operations

/// Something that only some releases of RabbitMQ have or do. `releases` is the one table of them.
///
/// Sources: RabbitMQ's release notes, its table of upgrades, and `capabilities/0` of its queue
/// types.
package enum RabbitMQFeature: Hashable, Sendable, CaseIterable {
  // Queue types.
  case mirroredQueues
  case streams

  // Metadata stores.
  case mnesia
  /// Khepri can be enabled. In 3.13 it is an experiment, whose data no other release reads.
  case experimentalKhepri
  case khepri
  case khepriByDefault

  // Quorum queues.
  case quorumOverflow
  case quorumMessageTTL
  case quorumPriorities
  /// A message has either normal or high priority.
  case twoQuorumPriorities
  case atLeastOnceDeadLettering
  /// A purge also removes, and counts, the dead letters that their queue has not confirmed.
  case purgeRemovesDeadLetters
  /// A quorum queue without a delivery limit requeues a message behind all others.
  case requeueToTheBack
  /// A quorum queue drops a message after `BrokerRelease.defaultDeliveryLimit` redeliveries.
  case defaultDeliveryLimit
  /// A negative limit means no limit.
  case negativeLimits
  case deliveryLimitIgnoresNacks
  /// A client may declare a quorum queue as a classic one, if the nodes are configured for it.
  case relaxedRedeclaration
  /// `forget_cluster_node` removes the node from its quorum queues first.
  case shrinkBeforeForgetting
  /// stoat_trace.erl knows the records of its state machine.
  case traceableReplicas
  /// Earlier releases lack `ra:member_overview`, from which Stoat measures a replica's files.
  case replicaOverviews
  /// A replica of a quorum queue writes a checkpoint on request.
  case forcedCheckpoints
  /// The hooks of stoat_storm_hooks.erl match its Ra.
  case storms
  /// A former leader's replica can stall for good after a partition (rabbitmq/ra#508).
  case stallingReplicas
  /// A quorum queue from 3.13 can stop taking snapshots after a restart (rabbitmq-server#16974).
  case stalledSnapshotsAfterUpgrade

  // Policies and arguments.
  /// A queue ignores a policy with a key that its type rejects, and applies one with an unknown
  /// key.
  case policyKeyBlocklists
  /// `apply-to` can name one queue type.
  case policiesPerQueueType
  case classicQueuesRejectMemoryLimits
  case classicQueuesRejectConsumerTimeout
  case quorumLeaderLocator
  case classicLeaderLocator
  case masterLocator
  /// Arguments that are deprecated for classic queues are accepted.
  case deprecatedArguments
  /// For a quorum queue, the policy's `expires` overrides the argument.
  case quorumExpiryFromPolicy
  /// An exported queue without `x-queue-type` has the default type of its virtual host or node.
  case untypedQueuesInExports

  // Clients.
  case transientQueuesDenied
  case globalPrefetch
  /// The default `max_message_size` is 16 MiB.
  case smallerMessageSizeLimit
  /// A consumer that times out is cancelled, and its channel stays open.
  case consumerTimeoutCancels
  /// The lowest `frame_max` is 8192 instead of 4096.
  case largerMinimumFrameSize
  /// Dead-lettering continues the counts of an `x-death` header that a client published.
  case republishedDeathCounts

  package var releases: ReleaseRange {
    switch self {
    case .mirroredQueues: .before([4, 0])
    case .streams: .from([3, 9])
    case .mnesia: .before([4, 3])
    case .experimentalKhepri: .from([3, 13])
    case .khepri: .from([4, 0])
    case .khepriByDefault: .from([4, 2])
    case .quorumOverflow: .from([3, 8, 10])
    case .quorumMessageTTL: .from([3, 10])
    case .quorumPriorities: .from([4, 0])
    case .twoQuorumPriorities: .from([4, 0], before: [4, 3])
    case .atLeastOnceDeadLettering: .from([3, 10])
    case .purgeRemovesDeadLetters: .from([4, 3])
    case .requeueToTheBack: .from([3, 10], before: [4, 0])
    case .defaultDeliveryLimit: .from([4, 0])
    case .negativeLimits: .from([4, 0])
    case .deliveryLimitIgnoresNacks: .from([4, 3])
    case .relaxedRedeclaration: .from([3, 11, 16])
    case .shrinkBeforeForgetting: .from([4, 2, 6])
    case .traceableReplicas: .from([3, 13])
    case .forcedCheckpoints: .from([4, 0])
    case .storms: .from([4, 2])
    case .replicaOverviews: .from([3, 11])
    case .stallingReplicas: .before([4, 0, 7])
    case .stalledSnapshotsAfterUpgrade: .from([4, 3], before: [4, 3, 4])
    case .policyKeyBlocklists: .from([3, 9])
    case .policiesPerQueueType: .from([3, 12])
    case .classicQueuesRejectMemoryLimits: .from([3, 12])
    case .classicQueuesRejectConsumerTimeout: .from([4, 3, 2])
    case .quorumLeaderLocator: .from([3, 10])
    case .classicLeaderLocator: .from([4, 0])
    case .masterLocator: .before([4, 3])
    case .deprecatedArguments: .before([4, 3])
    case .quorumExpiryFromPolicy: .before([4, 0])
    case .untypedQueuesInExports: .before([4, 0])
    case .transientQueuesDenied: .from([4, 3])
    case .globalPrefetch: .before([4, 3])
    case .smallerMessageSizeLimit: .from([4, 0])
    case .consumerTimeoutCancels: .from([4, 3])
    case .largerMinimumFrameSize: .from([4, 1])
    case .republishedDeathCounts: .before([4, 0])
    }
  }

  /// The releases before the feature came.
  package var earlierReleases: ReleaseRange { .before(releases.first ?? []) }

  /// The releases since the feature was removed.
  package var laterReleases: ReleaseRange { releases.end.map { .from($0) } ?? .before([]) }

  typealias UpgradeTable = [(series: BrokerRelease, earliest: BrokerRelease)]

  /// For each series, the earliest version from which RabbitMQ supports a rolling upgrade.
  static let earliestPeers: UpgradeTable = [
    ([3, 8], [3, 7, 18]), ([3, 9], [3, 8]), ([3, 10], [3, 9]), ([3, 11], [3, 10]),
    ([3, 12], [3, 11, 18]), ([3, 13], [3, 12]), ([4, 0], [3, 13]), ([4, 3], [4, 2]),
  ]

  /// For each series, the earliest one whose data it takes over. From 3.8 to 3.10 the documentation
  /// goes by way of 3.9, but a direct upgrade works.
  static let earliestData: UpgradeTable = [
    ([3, 11], [3, 10]), ([3, 12], [3, 11]), ([3, 13], [3, 12]), ([4, 0], [3, 13]),
    ([4, 3], [4, 2]),
  ]
}

extension QueueKind {
  /// What a release needs for this queue type; nil if all have it.
  package var feature: RabbitMQFeature? {
    switch self {
    case .plain, .quorum: nil
    case .mirrored: .mirroredQueues
    case .stream: .streams
    }
  }
}
