/// Something that can be counted in the history of one queue. The raw value is its name in plans.
package enum BehaviourSign: String, Hashable, Sendable, CaseIterable {
  case confirms
  /// Publishes that followed their client's previous one within a millisecond.
  case backToBackPublishes = "back-to-back-publishes"
  /// Pauses of over a second between two publishes to the queue.
  case publishPauses = "publish-pauses"
  case publisherCloses = "publisher-closes"
  /// Publishes without confirms whose channel was closed in order.
  case closedPublishes = "closed-publishes"
  case commits
  case returns
  case nacks
  case resends
  /// Sessions on another node than their client's.
  case failovers
  case deliveries
  case gets
  case requeues
  case discards
  case multipleSettlements = "multiple-settlements"
  /// Settlements that came before that of an earlier delivery on their channel.
  case earlySettlements = "early-settlements"
  /// Deliveries that were held for over a second.
  case longHolds = "long-holds"
  case cancels
  case consumerCloses = "consumer-closes"
  /// Sessions that the broker closed, or consumers that it cancelled, for a timeout.
  case consumerTimeouts = "consumer-timeouts"
  /// Messages that were seen to be dropped or dead-lettered without a discard.
  case drops
  case deadLetters = "dead-letters"
  /// Purges that removed a message.
  case purges
  case redeclares
  case policyChanges = "policy-changes"
}
