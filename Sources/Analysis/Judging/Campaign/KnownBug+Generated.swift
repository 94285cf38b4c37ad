import Features
import Harness
import Operations

extension KnownBug {
  /// Found by generated workloads. They have no scenario; most have a script in docs/reports.
  package static let foundByBehaviours =
    entries + cancelsDuringDelete + requestsWhileDown + wrongSettlements

  private static let entries = [
    KnownBug(
      scenario: "commit-after-reject",
      title: "A transaction commits although a quorum queue has rejected its messages",
      links: ["\(server)/issues/8966"], versions: "seen on 3.13.7, 4.2.5 and 4.3.6",
      isCauseConfirmed: false,
      cause: "The channel overwrites the failure of the transaction before it answers the commit.",
      symptoms: [.atLeastOnce], conditions: [.transactions], signs: [.rejectedCommits]),
    KnownBug(
      scenario: "revive-skips-leader",
      title: "A quorum queue with one or two members stays down after maintenance mode",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "Reviving a node restarts only the members of queues whose leader is elsewhere.",
      symptoms: [
        .eventualDrain, .progress, .noInternalErrors, .queueLimits, .replicasAgree,
        .confirmProtocol,
      ],
      conditions: [.fault(.drain), .fewMembers], signs: [.downSinceMaintenance]),
    KnownBug(
      scenario: "revive-skips-leader",
      title: "A quorum queue with one or two members stays down after maintenance mode",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "Before 4.1, each attempt to consume from it also crashes a channel.",
      symptoms: [.cleanLogs], crashSite: "rabbit_quorum_queue:consume",
      conditions: [.fault(.drain), .fewMembers, .crashReason("{badmatch,{error,")],
      signs: [.downSinceMaintenance]),
    KnownBug(
      scenario: "waiting-under-same-tag",
      title: "A single active consumer that reuses its tag gets messages twice, late or never",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "A waiting consumer's reply ignores the message ids of its cancelled predecessor.",
      symptoms: [
        .flaggedRedelivery, .noResurrection, .exclusiveHold, .channelOrder, .linearizableFIFO,
        .linearizableBag, .eventualDrain, .noOrphans, .queueLimits, .deadLetterOrder,
      ],
      conditions: [.singleActiveConsumer, .resubscriptions, .noCrash],
      signs: [.resubscribedWithDeliveries]),
    KnownBug(
      scenario: "waiting-under-same-tag",
      title: "A single active consumer stays active after its cancel if it has reused its tag",
      links: [], versions: "seen on 3.13.7 and 4.3.6", isCauseConfirmed: false,
      cause: "The cancel finds its cancelled predecessor, and leaves the waiting consumer.",
      symptoms: [.progress, .eventualDrain, .noOrphans],
      conditions: [.singleActiveConsumer, .resubscriptions], signs: [.state(.unknownConsumer)]),
    KnownBug(
      scenario: "reversed-deliveries",
      title: "Deliveries that a channel missed in a failure arrive in reverse order",
      links: ["\(server)/pull/16008"], versions: "seen on 3.13.7 and 4.2.5; fixed in 4.2.6",
      fixedIn: [4, 2, 6], isCauseConfirmed: false,
      cause: "The channel fetches them from the queue, which does not sort its reply.",
      symptoms: [.channelOrder, .linearizableFIFO],
      conditions: [.nodeFailureOrBusyLink, .nodeWithoutReplica],
      signs: [.reversedBatches]),
    KnownBug(
      scenario: "lost-deliveries",
      title:
        "A quorum queue starves a consumer on a node without a replica after its leader crashes",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "A channel fetches lost deliveries only when a later one arrives.",
      symptoms: [.progress, .eventualDrain, .noOrphans],
      conditions: [.nodeFailureOrBusyLink, .nodeWithoutReplica],
      signs: [.state(.missedDeliveries)]),
    KnownBug(
      scenario: "lost-deliveries",
      title: "Deliveries that a channel missed in a failure stay unacked if its consumer cancels",
      links: [], versions: "seen on 4.3.6", isCauseConfirmed: false,
      cause: "A channel fetches lost deliveries only when a later one arrives.",
      symptoms: [.eventualDrain, .noOrphans],
      conditions: [.nodeFailureOrBusyLink, .nodeWithoutReplica, .resubscriptions],
      signs: [.cancelledAfterSilence]),
    KnownBug(
      scenario: "many-consumers",
      title: "Replicas of a quorum queue diverge when a channel with many consumer tags closes",
      links: ["\(server)/issues/14136"], versions: "before 4.1.1; seen on 3.13.7",
      fixedIn: [4, 1, 1], isCauseConfirmed: false,
      cause: "Cancelled consumers that hold messages count towards the 32 keys of an ordered map.",
      symptoms: [.atLeastOnce, .replicasAgree, .flaggedRedelivery, .stateMachineSafety],
      conditions: [.resubscriptions, .manyConsumers],
      signs: [.divergenceAtFailure, .disputedMessages]),
    KnownBug(
      scenario: "unannounced-leader",
      title: "A recent consumer starves if the next leader of its quorum queue has restarted",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The leader announces itself before it has applied the subscription again.",
      symptoms: [.progress, .eventualDrain, .noOrphans], conditions: [.nodeFailure],
      signs: [.state(.pendingSettlement), .subscribedBeforeKill]),
    KnownBug(
      scenario: "stale-members",
      title: "A channel gets only nacks from a quorum queue that was declared again on other nodes",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause:
        "The old queue does not tell a channel of its end unless that has published or consumed.",
      symptoms: [.progress, .queueLimits, .noInternalErrors],
      conditions: [.redeclares, .nodeWithoutReplica, .stall([.noConfirms])],
      signs: [.state(.staleMembers)]),
    KnownBug(
      scenario: "removed-limit",
      title: "A full quorum queue goes on rejecting publishes after its length limit is removed",
      links: ["\(server)/commit/05f0e03c38"], versions: "seen on 3.13.7; fixed in 4.0.0",
      fixedIn: [4], isCauseConfirmed: false,
      cause: "A queue without a limit never tells blocked publishers that it has room.",
      symptoms: [.queueLimits, .progress], signs: [.blockedSinceRemoval]),
    KnownBug(
      scenario: "forgotten-consumer",
      title: "A consumer is neither cancelled nor served after its queue is declared again at once",
      links: [], versions: "seen on 3.13.7", fixedIn: [4], isCauseConfirmed: false,
      cause: "The channel subscribes to the new queue, and then removes its state for that name.",
      symptoms: [.progress, .eventualDrain, .noOrphans], conditions: [.redeclares],
      signs: [.state(.forgottenConsumer)]),
    KnownBug(
      scenario: "forgotten-consumer",
      title: "The first deliveries of a queue that is declared again at once stay unacked",
      links: [], versions: "seen on 3.13.7", fixedIn: [4], isCauseConfirmed: false,
      cause: "The channel ignores the new queue's deliveries until its client subscribes again.",
      symptoms: [.progress, .eventualDrain, .noOrphans],
      conditions: [.redeclares, .resubscriptions],
      signs: [.state(.firstDeliveryUnacked), .uncancelledAtDelete]),
    KnownBug(
      scenario: "repeated-consume-ok",
      title:
        "A consume or cancel is answered twice if a member of its quorum queue stops meanwhile",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "The channel queues its answer before it asks the queue, and again if that fails.",
      symptoms: [.deliveryProtocol], signs: [.retriedConsumes]),
    KnownBug(
      scenario: "repeated-consume-ok",
      title: "A channel crashes after it has answered a consume twice",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "With each answer, it adds the consumer's tag to a set that must not have it yet.",
      symptoms: [.cleanLogs], crashSite: "rabbit_channel:consumer_monitor",
      conditions: [.crashReason("{key_exists,")]),
    KnownBug(
      scenario: "repeated-consume-ok",
      title: "A channel crashes when it answers a consume that a deleted queue has refused",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "The channel queues its answer before it asks the queue, and then has no consumer.",
      symptoms: [.cleanLogs], crashSite: "rabbit_channel:consumer_monitor",
      conditions: [.crashReason("{badkey,")]),
    KnownBug(
      scenario: "requeue-at-follower",
      title: "A former leader crashes on a requeue if its quorum queue has a delivery limit",
      links: ["\(server)/pull/10637"], versions: "seen on 3.13.7; fixed in 4.0.0", fixedIn: [4],
      isCauseConfirmed: false, cause: "Only a leader has a clause for such a requeue.",
      symptoms: [.cleanLogs], crashSite: "handle_aux",
      conditions: [.crashReason("{{return,")]),
    KnownBug(
      scenario: "deliveries-from-snapshot",
      title: "A replica that installs a snapshot disconnects a consumer that has reused its tag",
      links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
      cause: "It repeats the old consumer's deliveries, and does not know the new consumer yet.",
      symptoms: [.noInternalErrors], conditions: [.resubscriptions], signs: [.unknownToReplica]),
    KnownBug(
      scenario: "deliveries-from-snapshot",
      title: "A replica that restarts or installs a snapshot repeats deliveries under a reused tag",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "The channel forgets at a cancel which deliveries it has seen.",
      symptoms: [
        .flaggedRedelivery, .noResurrection, .exclusiveHold, .prefetch, .linearizableFIFO,
        .linearizableBag,
      ], conditions: [.resubscriptions], signs: [.replayedDeliveries]),
    missedStatus([.queueLimits, .progress]), missedStatus([.queueLimits]),
    KnownBug(
      scenario: "missed-cancel",
      title: "A consumer is never cancelled if its quorum queue is deleted during a failure",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "Only the queue's leader tells channels of its end, and a forced delete bypasses it.",
      symptoms: [.progress], conditions: [.redeclares, .nodeFailure],
      signs: [.starvedSinceDelete, .deleteDuringFailure]),
    mixedAfterDelete(.plain), mixedAfterDelete(.mirrored),
    restartDropsHead(.plain), restartDropsHead(.mirrored),
    cancelLeavesBacklog(.plain), cancelLeavesBacklog(.mirrored),
    KnownBug(
      scenario: "cancel-leaves-backlog", queueType: .mirrored,
      title: "A mirror crashes after the single active consumer of its queue has cancelled",
      links: [], versions: "seen on 3.13.7", fixedIn: [4], isCauseConfirmed: false,
      cause: "The master delivers a new message directly, although the queue is not empty.",
      symptoms: [.cleanLogs], crashSite: "rabbit_mirror_queue_slave:process_instruction",
      conditions: [.singleActiveConsumer, .crashReason("{badmatch,false}")],
      signs: [.skippedBacklog]),
    deliveryAfterCancel(.plain), deliveryAfterCancel(.mirrored),
    KnownBug(
      scenario: "cancelled-consumer",
      title: "A cancelled consumer's messages stay unacked after its node crashes",
      links: [], versions: "seen on 3.13.7 and 4.2.5", fixedIn: [4, 3], isCauseConfirmed: false,
      cause:
        "When the node returns, the queue monitors only the channels of active consumers again.",
      symptoms: [.eventualDrain, .noOrphans], conditions: [.nodeFailure],
      signs: [.state(.abandonedConsumer)]),
    KnownBug(
      scenario: "leader-change-while-down",
      title: "Quorum queues leave messages stuck unacked after a leader change", links: [],
      versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
      cause: "A consumer whose node is reported down twice is never monitored again.",
      symptoms: [.eventualDrain], conditions: [.behaviours, .nodeFailure],
      signs: [.state(.suspectedConsumer)]),
    KnownBug(
      scenario: "use-during-delete",
      title: "A request to a quorum queue that is being deleted closes its connection",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The queue's members stop before its record is removed, and channels find them gone.",
      symptoms: [.noInternalErrors], conditions: [.redeclares], signs: [.errorsDuringDelete]),
    KnownBug(
      scenario: "use-during-delete",
      title: "Publishes to a quorum queue that is being deleted are never acked or nacked",
      links: [], versions: "seen on 4.3.6", isCauseConfirmed: false,
      cause: "Inferred from logs: a channel publishes to the queue after its notice of the end.",
      symptoms: [.confirmProtocol], conditions: [.redeclares], signs: [.unansweredDuringDelete]),
    KnownBug(
      scenario: "use-during-delete",
      title: "A consumer that subscribes while its quorum queue is deleted is never cancelled",
      links: [], versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The leader still takes clients after its notice of the end, until all members stop.",
      symptoms: [.progress], conditions: [.redeclares], signs: [.stalledSinceDelete]),
    KnownBug(
      scenario: "delivery-after-close",
      title: "A delivery follows the close of a channel whose cancelled consumer timed out",
      links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
      cause: "The closing channel still passes on the released message.",
      symptoms: [.deliveryProtocol], signs: [.deliveryAfterClose]),
    duringDelete("publishes to", at: "rabbit_channel:deliver_to_queues", "{shutdown,delete}"),
    duringDelete("consumes from", at: "rabbit_quorum_queue:consume", "{badmatch,{error,"),
    KnownBug(
      scenario: "stale-ack-tags", queueType: .mirrored,
      title: "A multiple ack across a failover leaves messages unacked, and starves its consumer",
      links: [], versions: "seen on 3.13.7", fixedIn: [4], isCauseConfirmed: true,
      cause: "The new master stops returning credit at the first tag of the old one.",
      symptoms: [.eventualDrain, .progress, .noOrphans, .replicasAgree],
      conditions: [.behaviours, .leaderChange], signs: [.mixedSettlements]),
    KnownBug(
      scenario: "stale-ack-tags", queueType: .plain,
      title: "A classic queue crashes if a consumer discards a delivery of its former process",
      links: ["\(server)/pull/13926"], versions: "seen on 3.13.7, 4.2.5 and 4.3.6",
      isCauseConfirmed: true,
      cause: "After a restart or a failover, it looks up the old tag to dead-letter the message.",
      symptoms: [.cleanLogs], crashSite: "rabbit_variable_queue:lookup_pending_ack",
      conditions: [.queueRestart, .crashReason("badkey")]),
    KnownBug(
      scenario: "terminating-follower",
      title: "A follower crashes while it waits to terminate after the deletion of its queue",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs.", symptoms: [.cleanLogs],
      crashSite: "ra_server_proc:terminating_follower",
      conditions: [.crashReason("no case clause matching {keep_state,")]),
    KnownBug(
      scenario: "rewritten-wal-batch",
      title: "Ra's log writer crashes if a replica writes an earlier index in the same batch",
      links: ["https://github.com/rabbitmq/ra/commit/63d04c99"], versions: "seen on 4.2.5",
      since: [4], fixedIn: [4, 3], isCauseConfirmed: false,
      cause: "Inferred from logs: a deposed leader sends entries again after a gap in its writes.",
      symptoms: [.cleanLogs], crashSite: "ra_range:extend",
      conditions: [.crashReason("{cannot_extend,")]),
  ]

  /// A settlement that reaches the wrong message can repeat or lose it.
  private static let wrongSettlements: [KnownBug] = {
    let repeats: [Guarantee] = [
      .noResurrection, .exclusiveHold, .prefetch, .deadLetters, .deadLetterOrder, .linearizableFIFO,
      .linearizableBag,
    ]
    return [("repeat", repeats), ("lose", [.atLeastOnce])].flatMap { effect, symptoms in
      let resent = KnownBug(
        scenario: "resent-settlement",
        title: "A settlement that a channel sends again to a new leader can \(effect) a message",
        links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: false,
        cause: "A new consumer with the same tag numbers its deliveries from 0 again.",
        symptoms: symptoms, conditions: [.resubscriptions], signs: [.resubscribedDuringFailure])
      let released = KnownBug(
        scenario: "resent-settlement",
        title: "Settling a delivery from before a partition and a cancel can \(effect) a message",
        links: [], versions: "seen on 3.13.7 and 4.2.5", isCauseConfirmed: false,
        cause: "A new consumer with the same tag numbers its deliveries from 0 again.",
        symptoms: symptoms, conditions: [.nodeFailure, .resubscriptions],
        signs: [.settledAfterRelease])
      return [resent, released]
        + [QueueKind.quorum, .mirrored, .plain].map { type in
          KnownBug(
            scenario: "settle-after-redeclare", queueType: type,
            title: "Settling a delivery of a deleted queue can \(effect) a message of the new one",
            links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
            cause: "The channel sends the old delivery's number to the queue that has the name.",
            symptoms: symptoms, conditions: [.redeclares], signs: [.staleSettlements])
        }
    }
  }()

  /// 4.3 moved the code to a function of its own.
  private static let cancelsDuringDelete = ["handle_method", "cancel_consumer"].flatMap {
    function in
    ["noproc", "shutdown", "{shutdown,delete}"].map { error in
      KnownBug(
        scenario: "use-during-delete",
        title: "A channel crashes if it cancels a consumer of a quorum queue that is being deleted",
        links: [], versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: false,
        cause: "The channel does not expect the error of a member that has stopped.",
        symptoms: [.cleanLogs], crashSite: "rabbit_channel:" + function,
        conditions: [.crashReason("{case_clause,{error,\(error)}}")], signs: [.errorsDuringDelete])
    }
  }

  private static let requestsWhileDown: [KnownBug] = {
    // How a Ra command fails without a leader.
    let errors = ["{error,nodedown}", "{error,noproc}", "{error,shutdown}", "{timeout,"]
    let unmatched = errors.map { "{case_clause," + $0 }
    let cancel = "cancels a consumer of"
    return whileDown(cancel, at: "rabbit_channel:handle_method", unmatched)
      + whileDown(cancel, at: "rabbit_channel:cancel_consumer", unmatched)
      + whileDown("purges", at: "rabbit_channel:'-handle_method/6", unmatched)
      + whileDown(
        "consumes from", at: "rabbit_quorum_queue:consume", errors.map { "{badmatch," + $0 },
        fixedIn: [4, 1])
      + whileDown(
        "consumes from", at: "rabbit_channel:basic_consume",
        ["{case_clause,{nodedown,", "{case_clause,{noproc,"], fixedIn: [4, 1])
  }()

  private static func whileDown(
    _ request: String, at site: String, _ reasons: [String], fixedIn: BrokerRelease? = nil
  ) -> [KnownBug] {
    reasons.map { reason in
      KnownBug(
        scenario: "cancel-while-down",
        title: "A channel crashes if it \(request) a quorum queue that is unavailable",
        links: [], versions: fixedIn == nil ? "seen on 3.13.7, 4.2.5 and 4.3.6" : "seen on 3.13.7",
        fixedIn: fixedIn, isCauseConfirmed: false,
        cause: "The channel has no clause for a request that fails.", symptoms: [.cleanLogs],
        crashSite: site, conditions: [.queueRestart, .crashReason(reason)])
    }
  }

  /// Without `progress`, it leaves the queue's stalls to another bug.
  private static func missedStatus(_ symptoms: [Guarantee]) -> KnownBug {
    KnownBug(
      scenario: "lost-queue-status",
      title: "A channel that misses a quorum queue's status ignores its limit, or gets only nacks",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The queue says once that it is full or has room, in a message that can be lost.",
      symptoms: symptoms, conditions: [.nodeFailureOrBusyLink], signs: [.missedStatus])
  }

  private static func mixedAfterDelete(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "settle-after-redeclare", queueType: type,
      title: "A multiple ack across a delete leaves messages unacked, and starves its consumer",
      links: [], versions: "seen on 3.13.7", isCauseConfirmed: false,
      cause: "The new queue stops returning credit at the first tag of the old one.",
      symptoms: [.progress, .eventualDrain, .noOrphans], conditions: [.redeclares],
      signs: [.mixedAfterDelete])
  }

  private static func restartDropsHead(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "restart-drops-head", queueType: type,
      title: "A classic queue with reject-publish drops messages at a restart or a failover",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "A new queue process enforces its limit before it reads its overflow setting.",
      symptoms: [.atLeastOnce, .queueLimits], conditions: [.queueRestart], signs: [.overfullRestart]
    )
  }

  private static func cancelLeavesBacklog(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "cancel-leaves-backlog", queueType: type,
      title: "After a single active consumer cancels, new messages overtake those that wait",
      links: ["\(server)/commit/8cb313d5a1"], versions: "seen on 3.13.7; fixed in 4.0.0",
      fixedIn: [4], isCauseConfirmed: false,
      cause: "A classic queue activates the next consumer, but does not deliver to it.",
      symptoms: [.channelOrder, .linearizableFIFO, .flaggedRedelivery],
      conditions: [.singleActiveConsumer], signs: [.skippedBacklog])
  }

  private static func deliveryAfterCancel(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "delivery-after-cancel", queueType: type,
      title: "A delivery follows basic.cancel-ok if a classic queue's node fails during the cancel",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The channel answers the cancel itself, before the deliveries that wait for it.",
      symptoms: [.deliveryProtocol], conditions: [.nodeFailure], signs: [.cancelDuringFailure])
  }

  private static func duringDelete(_ request: String, at site: String, _ reason: String) -> KnownBug
  {
    KnownBug(
      scenario: "use-during-delete",
      title: "A channel crashes if it \(request) a quorum queue that is being deleted",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "The channel does not expect the error of a member that has stopped.",
      symptoms: [.cleanLogs], crashSite: site, conditions: [.crashReason(reason)],
      signs: [.errorsDuringDelete])
  }
}
