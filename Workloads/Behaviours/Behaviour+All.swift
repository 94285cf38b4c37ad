extension Behaviour {
  /// Every behaviour, in the order in which they are applied and listed. A change to this list
  /// changes what each seed draws; stored plans keep their behaviours.
  package static let all = ofPublishers + ofConsumers + ofQueues + ofOperators

  private static let ofPublishers: [Behaviour] = [
    .publishBursts, .idlePublishers, .mixedSizes, .shortLivedPublishers, .unconfirmedPublishers,
    .transactionalPublishers, .unroutablePublishes, .transientMessages, .resends,
    .messagePriorities, .messageExpiration, .fanOut,
  ]

  private static let ofConsumers: [Behaviour] = [
    .pollers, .onlyPollers, .autoAck, .unlimitedPrefetch, .nackRequeues, .rejectRequeues, .discards,
    .multipleAcks, .recovers, .transactionalConsumers, .outOfOrderSettles, .longHolds,
    .stallingConsumers, .lateConsumers, .resubscriptions, .cancels, .channelCloses,
    .connectionCloses, .crashingConsumers, .consumerPriorities, .exclusiveConsumer,
    .sharedConnections, .failover,
  ]

  private static let ofQueues: [Behaviour] = [
    .messageTTL, .zeroTTL, .maxLength, .maxLengthBytes, .rejectPublish, .rejectPublishDLX,
    .deliveryLimit,
    .noDeliveryLimit, .deadLetters, .atLeastOnceDeadLetters, .fullDeadLetterQueue,
    .singleActiveConsumer, .consumerTimeout, .queueExpiry, .singleReplica, .limitsByPolicy,
    .limitsByOperatorPolicy,
  ]

  private static let ofOperators: [Behaviour] = [
    .purges, .redeclares, .policyChanges,
  ]
}
