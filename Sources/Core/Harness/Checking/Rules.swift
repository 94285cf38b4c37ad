/// The version of the rules by which a run was judged. Only `stoat verify` applies an earlier one,
/// to recompute what a release recorded.
package enum RulesVersion: Int, Comparable, Sendable {
  /// An exemption applies wherever it could explain a violation.
  case possibility = 1
  /// An exemption needs evidence, and is bounded by its cause.
  case evidence = 2
  /// Every confirmed message is accounted for, however late its confirm was.
  case account = 3
  /// A fault excuses only what its effects can cause, in the queues and at the times they reach.
  case effects = 4
  /// Each message that a mirrored queue loses needs a documented cause while it was in the queue.
  case causes = 5
  /// Every queue is checked against one specification, and claims hold where no failure reached.
  case specification = 6

  /// A release is one instant, a fault excuses only the channels that it reached, and an outage
  /// lasts until the next confirm.
  case signs = 7

  package static let current = signs

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// The rules of one check. All of them apply today; Checkers/EarlierRules turns some off.
package struct Rules: Hashable, Sendable {
  /// Read only in Checkers/EarlierRules.
  package var version = RulesVersion.current

  // Verdicts
  package var exemptionsNeedEvidence = true
  /// Every confirm is counted, and its message must be delivered, dropped or lost.
  package var keepsAccount = true
  /// A guarantee is not tested if faults put most of its cases beyond judgement.
  package var needsMostCasesJudged = true
  package var recordsEffects = true
  /// A claim applies to every message that no failure reached.
  package var claimsOutsideFailures = true

  /// "Linearizable" also answers for what other checkers find that the specification forbids.
  package var specificationCoversFindings = true

  /// A dead letter that arrives tests the integrity of its source.
  package var countsDeliveredLetters = true
  /// An internal error that a client sees is a violation.
  package var countsInternalErrors = true

  // Faults
  /// Maintenance and a graceful shutdown of all mirrors lose no durable message.
  package var restartsKeepMessages = true

  /// A partition excuses only the channels that it reached.
  package var faultsReachChannels = true
  /// A release of a channel's messages is one instant, and the publishes of a channel are ordered.
  package var releasesAreInstants = true
  package var clientFaultsSpareNodes = true
  /// Alarms and clock faults are no disturbance.
  package var ignoresHarmlessFaults = true
  /// Order, flags and acks are judged again once a disturbance has settled.
  package var judgesAfterDisturbances = true
  /// The embedded broker commits its metadata to a Raft log.
  package var knowsEmbeddedMetadata = true

  // Losses and redeliveries
  package var datesLosses = true
  package var mirroredLossesNeedCause = true
  /// The first loss that no failure explains always gets a witness.
  package var showsUnexplainedLoss = true
  /// A failure counts once towards a delivery limit, and a negative limit is no limit.
  package var countsDeliveryLimits = true
  /// A cancel explains at most a prefetch of unseen deliveries.
  package var boundsCancels = true
  /// A lost session may read its delivery after the redelivery was acked.
  package var allowsLateReads = true
  package var followsConsumerTimeouts = true
  package var ordersDeadLetters = true
  package var checksStreamDuplicates = true
  package var countsUndecidedCopies = true
  /// The traces of a quorum queue prove or refute a drop that has no other evidence.
  package var tracesExplainDrops = true

  // Liveness

  /// An outage lasts until the next confirm, however rarely publishers try.
  package var outagesNeedConfirm = true
  /// A replica that is stuck or missing fails the drain, even if nobody counts a message.
  package var stuckReplicasFailDrain = true
  /// A backlog that still shrinks at the deadline is no violation.
  package var followsDrainProgress = true
  package var expectsNacksPerQueue = true
  /// A client that is starved, or still stalled at the end, is reported.
  package var findsStalledClients = true
  package var healthyNodes = HealthStandard.certain
  package var reachableNodes = HealthStandard.possible

  // Applications
  /// Retries are matched across queues, redeliveries and identifiers.
  package var followsRetries = true
  /// A message that a program received and never acked is missing, not processed.
  package var needsAcks = true

  package init() {}
}
