/// What weakened the check of linearizability. A queue has these figures only above zero.
extension MeasureKey {
  /// Deliveries without a prefetch limit, which no credit dates.
  package static let unlimitedDeliveries = MeasureKey.other("deliveries-without-prefetch")
  /// Undelivered messages that a policy may have dropped, and whose order is not checked.
  package static let unorderedDrops = MeasureKey.other("drops-without-order")
  /// The priority levels of a queue that no message used.
  package static let unusedPriorities = MeasureKey.other("unused-priorities")

  /// The prefetch of a consumer that a failure reached, if that is large.
  package static let largePrefetch = MeasureKey.other("large-prefetch")
  /// Deliveries, seen or not, that are legal only because the queue released a channel's messages.
  package static let releasedDeliveries = MeasureKey.other("released-deliveries")

  package static let linearizabilityLimits = [
    unlimitedDeliveries, unorderedDrops, unusedPriorities, largePrefetch, releasedDeliveries,
  ]
}
