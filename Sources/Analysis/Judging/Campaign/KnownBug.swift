import Features
package import Harness
package import Operations

/// A RabbitMQ bug that a library scenario reproduces; a row of docs/reports/README.md.
package struct KnownBug: Hashable, Sendable {
  /// Something without which a run cannot have met the bug.
  package enum Condition: Hashable, Sendable {
    case fault(FaultKind)
    /// A node was stopped, paused or partitioned.
    case nodeFailure
    /// That, or links with a small buffer were slowed or full, so that Ra can have dropped sends.
    case nodeFailureOrBusyLink
    case partition, secondPartition, leaderChange, singleActiveConsumer, queueDeletion
    /// With Mnesia; Khepri ignores the setting.
    case pauseMinority
    /// The metadata is in Khepri.
    case khepri
    /// The queue had more than 32.
    case manyConsumers
    /// The queue had fewer members than the cluster had nodes.
    case nodeWithoutReplica
    /// A node failed, or leaders were moved, either of which replaces a classic queue's process.
    case queueRestart
    /// The queue was declared with one or two members.
    case fewMembers
    /// The queue had a combination of behaviours.
    case behaviours
    /// It had publishers that use transactions, or an operator who deletes and declares it.
    case transactions, redeclares
    /// Its messages have several priorities.
    case priorities
    /// Its consumers cancel, and subscribe again under the same tag.
    case resubscriptions
    /// `progress` was violated in one of these ways.
    case stall([LivenessSymptom])
    /// The crash report contains this text.
    case crashReason(String)
    /// No process of the failing queues crashed.
    case noCrash
  }

  /// Evidence that a run has met one bug, and not another with the same symptom. A run without the
  /// traces, states or logs to show a sign does not have it.
  package enum Sign: Hashable, Sendable {
    // In the traces

    /// The replicas first differ in the command at an index.
    case divergentCommands
    /// They first differ in their state after a process or node went down or came up.
    case divergenceAtFailure
    /// A leader counted replaced entries, and broke no rule that cannot follow from that.
    case outdatedAck
    /// The replicas disagree about each message that was lost or delivered wrongly.
    case disputedMessages
    /// The queue ignored publishes of each stalled publisher as out of sequence.
    case ignoredPublishes
    /// The leader lost the connection to a channel, and each starved consumer's node has no
    /// replica.
    case disconnectedConsumer
    /// Each step that broke this rule was as the bug has it, and known bugs broke all other rules.
    case brokenStep(RaftFailure)
    /// Besides such steps, the replicas lost or disputed a commit, as can follow from them.
    case harmAfterStep(RaftFailure)
    /// A replica that had received part of a snapshot started with a gap in its log.
    case interruptedSnapshot
    /// A replica started with a state beyond the end of its log, and crashed afterwards.
    case checkpointBeyondLog
    /// During a failed transfer, the leader ignored that it could send to a stalled node again.
    case suspendedPeer
    /// Likewise, that the node of each starved consumer had reconnected.
    case missedNodeUp
    /// Each repeated message came after a resubscription, from a replica that had restarted or
    /// installed a snapshot.
    case replayedDeliveries
    /// Each one was held without a consumer while the local replica did that.
    case requeuedBySnapshot
    /// Each lost message was acked on a node that had overwritten its index, and that delivered
    /// another message twice.
    case substitutedDeliveries
    /// A follower acked the entry with which a flush to its segments had ended.
    case flushedAck
    /// A replica applied an entry that it had replaced, after it and its log writer had restarted.
    case revertedEntry
    /// It applied one after it had failed to write the replacement.
    case failedWrite
    /// It crashed on the contents of its mem tables after any failed write.
    case crashAfterFailedWrite
    /// The replicas diverge at what one kept of an interrupted snapshot, or of its log before that.
    case partialSnapshot
    /// The last reconnection of each stalled node overtook the loss of its channels.
    case lateDown
    /// After its log writer had restarted, a replica did not find an entry at its start.
    case failedStart
    /// Likewise, it started with a gap directly after its snapshot.
    case gapAfterWriterRestart
    /// The states of the replicas first differ after such a gap.
    case divergenceAfterGap

    // In the saved states and the logs

    case state(StateSign)
    case logged(String)
    /// The queue's last declaration could not start all of its members.
    case incompleteStart
    /// One node won the last two elections of the queue.
    case reelection
    /// Mnesia first reported a partition within seconds of a connection reset.
    case partitionAtReset
    /// A node that had paused reported one after it began to resume.
    case partitionAfterPause

    // In the history

    /// Each lost message was confirmed late, as a resent one is.
    case lateConfirms
    /// The lost messages of each publisher follow its resent ones without a gap.
    case lossesAfterResend
    /// The lost messages are all that waited in the queue when its node was drained.
    case backlogLostInMaintenance
    /// A reader of a stream skipped offsets only when it subscribed.
    case skipAtSubscription
    /// Each starved reader got its last message before a leader change.
    case starvedSinceElection
    /// Each starved reader was on a node whose replica was removed.
    case starvedOnRemovedReplica
    /// Each message that missed a queue had such a route.
    case missedRoutes(RouteTrait)
    /// Each lost message was committed in a transaction when a nack would have been correct.
    case rejectedCommits
    /// Besides, consumers seem to stall only because those messages count as waiting.
    case idleAfterRejectedCommits
    /// Settlements of deliveries from two masters account for each stall and each unacked message.
    case mixedSettlements
    /// Each internal error answered a request during a delete, and nothing else failed.
    case errorsDuringDelete
    /// Each publish that got no answer was written during a delete.
    case unansweredDuringDelete
    /// Each stalled client began to publish in vain, or last subscribed, during a delete.
    case stalledSinceDelete
    /// Each wrong nack went to a channel that has had no confirm since a nack during a delete.
    case blockedSinceDelete
    /// The queue failed only from the maintenance of its leader's node until that node's next boot.
    case downSinceMaintenance
    /// It failed only between a start without any member's files and its next election.
    case leaderlessSinceDeclare
    /// It failed only after most members, killed just after its declaration, had started as new.
    case restartedAsNew
    /// Each message that was repeated, late or left unacked met a resubscription.
    case resubscribedWithDeliveries
    /// Each message that was out of order came in one batch with those that overtook it, after a
    /// failure while it waited.
    case reversedBatches
    /// Each wrong nack went to a publisher that had no confirm since the removal of a limit.
    case blockedSinceRemoval
    /// Each delivery to an unknown consumer directly followed a cancel that a failure had delayed.
    case cancelDuringFailure
    /// Each one directly followed a channel's close for a consumer timeout.
    case deliveryAfterClose
    /// Each protocol error is a second answer to a consume or a cancel that met a stopping member.
    case retriedConsumes
    /// Each wrong message was held by a channel when that settled a delivery of a deleted queue.
    case staleSettlements
    /// Each wrong message was among the first of a consumer that subscribed again during a failure.
    case resubscribedDuringFailure
    /// Each wrong message was held by a consumer when that settled a delivery from before a failure
    /// and a resubscription.
    case settledAfterRelease
    /// Since a failure, each wrongly answered publisher has got other answers than the rest.
    case missedStatus
    /// After a cancel, a new message overtook the waiting ones.
    case skippedBacklog
    /// Each violation of a limit followed a change of the policy that another change outlasted.
    case overlappingPolicies
    /// Each starved consumer had subscribed just before a node was killed.
    case subscribedBeforeKill
    /// Each undrained message can have gone to a consumer without a local replica, which received
    /// nothing from a failure until its cancel.
    case cancelledAfterSilence
    /// Each undrained message was published during a subscription that began with a delivery of
    /// the former one.
    case skippedAfterLateDelivery
    /// The queue has a consumer timeout, and each starved consumer's last settlement was a requeue.
    case starvedSinceRequeue
    /// The last delete of the queue did not cancel a consumer.
    case uncancelledAtDelete
    /// It cancelled none of the starved consumers.
    case starvedSinceDelete
    /// Likewise, and the new queue has ignored all publishes of each stalled publisher.
    case unconfirmedSinceDelete
    /// Each wrongly flagged message was waiting when a consumer of the deleted queue left.
    case flaggedAfterDelete
    /// A delete of the queue met a failure.
    case deleteDuringFailure
    /// One settlement of each starved consumer covered deliveries from before and after a delete.
    case mixedAfterDelete
    /// Each lost message was among the oldest of a queue that restarted above its limit.
    case overfullRestart
    /// Each internal error says that a replica did not know the consumer of missed deliveries.
    case unknownToReplica
  }

  /// What stoat_state.erl recognises in the states of a queue's processes.
  package enum StateSign: String, Hashable, Sendable {
    /// A member of a quorum queue has no process, although its node runs.
    case missingReplica = "missing-replica"
    /// The worker that takes the queue's dead letters is not on its leader's node.
    case remoteDeadLetterWorker = "remote-dead-letter-worker"
    /// The queue has no messages but dead letters, for which its worker awaits confirms.
    case onlyDeadLetters = "only-dead-letters"
    /// A consumer has the plain status `suspected_down`.
    case suspectedConsumer = "suspected-consumer"
    /// A single active consumer is still being preempted.
    case quiescingConsumer = "quiescing-consumer"
    /// Consumers wait for a single active consumer, and there is none.
    case noActiveConsumer = "no-active-consumer"
    /// A cancelled consumer holds messages, although its channel is gone.
    case abandonedConsumer = "abandoned-consumer"
    /// A consumer whose channel lives has not settled its first delivery.
    case firstDeliveryUnacked = "first-delivery-unacked"
    /// A consumer holds deliveries that its channel on another node has not seen.
    case missedDeliveries = "missed-deliveries"
    /// A channel still waits for the queue to apply a settlement.
    case pendingSettlement = "pending-settlement"
    /// A channel knows none of the queue's members.
    case staleMembers = "stale-members"
    /// A channel has a consumer of the queue, but no state for its deliveries.
    case forgottenConsumer = "forgotten-consumer"
    /// The queue delivers to a consumer whose tag its channel does not know.
    case unknownConsumer = "unknown-consumer"
    /// A consumer is up and has credit, but the queue does not list it among those to serve.
    case unservedConsumer = "unserved-consumer"
    /// The leader waits for a replica to accept a snapshot.
    case pendingSnapshot = "pending-snapshot"
    /// A replica's log ends with entries of an earlier term, which it has not applied.
    case outdatedTail = "outdated-tail"
    /// The stream has had another writer.
    case streamElection = "stream-election"
    /// A channel uses the stream, but is no listener of its coordinator.
    case forgottenListener = "forgotten-listener"
  }

  /// The name of the scenario.
  package var scenario: String
  package var queueType = QueueKind.quorum
  package var title: String
  /// Upstream issues and fixes; empty if the bug has not been reported.
  package var links: [String]
  /// The affected versions, in words.
  package var versions: String
  /// The first affected release; empty if no lower bound is known.
  var since: BrokerRelease = []
  /// The first release with the fix; nil if none is known.
  var fixedIn: BrokerRelease?
  /// The first releases with the fix in later series, if they began without it.
  var alsoFixedIn: [BrokerRelease] = []
  /// Whether an experiment isolated the cause.
  package var isCauseConfirmed: Bool
  /// The cause and the evidence for it.
  package var cause: String
  /// A violation of any of these counts as a reproduction.
  package var symptoms: [Guarantee]
  /// Text that the broker must have logged as well, if the symptom is a crash.
  package var crashSite: String?
  /// What the run must test, besides the default guarantees and those of the scenario.
  package var required: [Guarantee] = []
  package var conditions: [Condition] = []
  /// A run must show all of them. A bug without any has a `crashSite`.
  package var signs: [Sign] = []

  /// Such as `#13971, fixed in 4.1.1 (many-consumers)`.
  package var reference: String {
    let fix = fixedIn.map { "fixed in \($0)" }
    let path = links.last?.split(separator: "/").suffix(3).map(String.init) ?? []
    guard path.count == 3 else {
      return "the unreported bug of \(scenario), \(fix ?? "no fixed release")"
    }
    let prefix = path[1] == "commit" ? "commit " : path[0] == "ra" ? "ra#" : "#"
    // These bugs are avoided by later defaults or upgrade paths rather than fixed.
    let isAvoided = conditions.contains(.pauseMinority) || conditions.contains(.fault(.upgrade))
    return "\(prefix)\(path[2]), \(isAvoided ? versions : fix ?? "no fixed release") (\(scenario))"
  }

  /// Whether a RabbitMQ version, such as `3.13.7` or `4.1.0-rc.1`, has the bug.
  package func affects(_ version: String) -> Bool {
    let release = BrokerRelease(numbersIn: version)
    guard !release.numbers.isEmpty else { return false }
    let fix = alsoFixedIn.first { $0.series == release.series } ?? fixedIn
    return ReleaseRange.from(since, before: fix).contains(release)
  }

  /// What it may also violate: replicas that diverge disagree about who holds which message, and a
  /// queue that loses messages is not linearizable.
  package var consequences: [Guarantee] {
    if isOnlyInTraces { return [] }
    let ofLoss: [Guarantee] = [
      .linearizableFIFO, .linearizableBag, .exactlyOnceEffect, .deadLetters,
    ]
    if symptoms.contains(.stateMachineSafety) {
      return ofLoss + [.noResurrection, .exclusiveHold, .channelOrder, .prefetch] + [
        .queueLimits, .deadLetterOrder, .priorityOrder, .finalRemoval,
      ]
    }
    if symptoms == [.routing] { return [.atLeastOnce] }
    return symptoms.contains(.atLeastOnce) ? ofLoss : []
  }

  /// Whether it can stop a replica or the cluster, or make replicas diverge, and so stall anyone.
  package var canBreakQueue: Bool { canHideMessages || signs.contains(.state(.missingReplica)) }

  /// Whether its queue can count fewer messages than it has. The lack of one replica is no cause.
  package var canHideMessages: Bool {
    if isOnlyInTraces { return false }
    return crashSite != nil || conditions.contains(.fault(.powerLoss)) && queueType == .stream
      || symptoms.contains { [.stateMachineSafety, .replicasAgree, .clusterRecovers].contains($0) }
      || signs.contains(.downSinceMaintenance)
  }

  /// Whether its sign leaves some violations of a guarantee to other bugs.
  package var sharesViolations: Bool {
    let shared: [Sign] = [
      .replayedDeliveries, .requeuedBySnapshot, .substitutedDeliveries, .resubscribedDuringFailure,
    ]
    return signs.contains(where: shared.contains)
  }

  /// A failure in a storm's traces explains nothing else, unless the replicas dispute the messages.
  private var isOnlyInTraces: Bool {
    conditions.contains(.fault(.storm)) && symptoms == [.stateMachineSafety]
  }

  /// Its client connects again, and the queue takes back what the channel held.
  private var crashesOnlyChannel: Bool {
    ["rabbit_channel:", "rabbit_quorum_queue:consume"].contains { crashSite?.hasPrefix($0) == true }
  }

  /// Whether it can leave clients or messages stuck.
  package var canStall: Bool {
    // Wrong nacks stall only publishers, which `progress` covers.
    if signs.contains(.blockedSinceRemoval) || signs.contains(.missedStatus) { return false }
    return canBreakQueue && !crashesOnlyChannel || signs.contains(.lateConfirms)
      || symptoms.contains { [.eventualDrain, .progress, .noOrphans].contains($0) }
  }

  /// Unless its conditions name the stalls, a bug stalls only consumers.
  package func mayCause(_ stall: LivenessSymptom) -> Bool {
    func isOfPublishers(_ stall: LivenessSymptom) -> Bool {
      [.noConfirms, .unansweredPublish].contains(stall)
    }
    let named: [LivenessSymptom] = conditions.flatMap { condition -> [LivenessSymptom] in
      if case .stall(let stalls) = condition { stalls } else { [] }
    }
    // The messages of a sequence gap get no confirm until they are lost.
    if canBreakQueue || signs.contains(.lateConfirms) { return true }
    if signs.contains(.blockedSinceRemoval) || signs.contains(.missedStatus) {
      return isOfPublishers(stall)
    }
    return (named.isEmpty ? [.starvedConsumer] : named).contains {
      isOfPublishers($0) == isOfPublishers(stall)
    }
  }

  /// Whether a run shows the bug's symptoms.
  package func isShown(by run: RunResult) -> Bool {
    if let crashSite,
      !run.timeline.brokerEvents.contains(where: { $0.event.detail.contains(crashSite) })
    {
      return false
    }
    return run.queues(of: queueType).contains { queue in
      symptoms.contains { queue.finding($0)?.judgement == .violated }
    }
  }
}
