import Features
import Harness
import Operations

/// The bugs of generated workloads that have a form for each queue type, effect or error.
extension KnownBug {
  /// A settlement that reaches the wrong message can repeat or lose it.
  static let wrongSettlements: [KnownBug] = {
    let repeats: [Guarantee] = [
      .noResurrection, .exclusiveHold, .prefetch, .deadLetters, .deadLetterOrder, .linearizableFIFO,
      .linearizableBag,
    ]
    return [("repeat", repeats), ("lose", [.atLeastOnce])].flatMap { effect, symptoms in
      let isLoss = symptoms == [.atLeastOnce]
      let resent = KnownBug(
        scenario: "resent-settlement",
        title: "A settlement that a channel sends again to a new leader can \(effect) a message",
        links: [], versions: "seen on \(isLoss ? "" : "3.13.7, ")4.2.5 and 4.3.6",
        since: isLoss ? [4] : [], isCauseConfirmed: false,
        cause: "A new consumer with the same tag numbers its deliveries from 0 again.",
        symptoms: isLoss ? symptoms : symptoms + [.finalRemoval], conditions: [.resubscriptions],
        signs: [.resubscribedDuringFailure])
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
  static let cancelsDuringDelete = ["handle_method", "cancel_consumer"].flatMap {
    function in
    ["noproc", "shutdown", "{shutdown,delete}"].map { error in
      KnownBug(
        scenario: "use-during-delete",
        title: "A channel crashes if it cancels a consumer of a quorum queue that is being deleted",
        links: ["\(server)/commit/f000ec3458"], versions: "seen on 4.2.5 and 4.3.6",
        isCauseConfirmed: false,
        cause: "The channel does not expect the error of a member that has stopped.",
        symptoms: [.cleanLogs], crashSite: "rabbit_channel:" + function,
        conditions: [.crashReason("{case_clause,{error,\(error)}}")], signs: [.errorsDuringDelete])
    }
  }

  static let requestsWhileDown: [KnownBug] = {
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

  /// A replica that kept its log can crash the new leader, or crash on what that sends.
  static func unsavedReplica(crashingIn crash: (site: String, reason: String)? = nil) -> KnownBug {
    KnownBug(
      scenario: "unsaved-replica",
      title: "A quorum queue forgets its log if its nodes are killed just after its declaration",
      links: ["https://github.com/rabbitmq/ra/pull/715"], versions: "seen on 4.3.6",
      isCauseConfirmed: false,
      cause:
        "Ra saves a replica's name half a second late. Without it, a node starts an empty one.",
      symptoms: crash == nil
        ? [.confirmProtocol, .progress, .eventualDrain, .replicasAgree] : [.cleanLogs],
      crashSite: crash?.site,
      conditions: [.redeclares, .nodeFailure] + (crash.map { [.crashReason($0.reason)] } ?? []),
      signs: [.restartedAsNew])
  }

  /// Without `progress`, it leaves the queue's stalls to another bug.
  static func removedLimit(_ symptoms: [Guarantee]) -> KnownBug {
    KnownBug(
      scenario: "removed-limit",
      title: "A full quorum queue goes on rejecting publishes after its length limit is removed",
      links: ["\(server)/commit/05f0e03c38"], versions: "seen on 3.13.7; fixed in 4.0.0",
      fixedIn: [4, 0], isCauseConfirmed: false,
      cause: "A queue without a limit never tells blocked publishers that it has room.",
      symptoms: symptoms, signs: [.blockedSinceRemoval])
  }

  /// Likewise.
  static func missedStatus(_ symptoms: [Guarantee]) -> KnownBug {
    KnownBug(
      scenario: "lost-queue-status",
      title: "A channel that misses a quorum queue's status ignores its limit, or gets only nacks",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The queue says once that it is full or has room, in a message that can be lost.",
      symptoms: symptoms, conditions: [.nodeFailureOrBusyLink], signs: [.missedStatus])
  }

  /// Without `stalls`, it leaves a failed drain to another bug.
  static func waitingUnderSameTag(stalls: [Guarantee]) -> KnownBug {
    KnownBug(
      scenario: "waiting-under-same-tag",
      title: "A single active consumer that reuses its tag gets messages twice, late or never",
      links: ["\(server)/commit/ed7f6acfab"], versions: "seen on 3.13.7, 4.2.5 and 4.3.6",
      isCauseConfirmed: false,
      cause: "A waiting consumer's reply ignores the message ids of its cancelled predecessor.",
      symptoms: [
        .flaggedRedelivery, .noResurrection, .exclusiveHold, .channelOrder, .linearizableFIFO,
        .linearizableBag, .queueLimits, .deadLetterOrder,
      ] + stalls,
      conditions: [.singleActiveConsumer, .resubscriptions, .noCrash],
      signs: [.resubscribedWithDeliveries])
  }

  static func mixedAfterDelete(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "settle-after-redeclare", queueType: type,
      title: "A multiple ack across a delete leaves messages unacked, and starves its consumer",
      links: [], versions: "seen on 3.13.7", isCauseConfirmed: false,
      cause: "The new queue stops returning credit at the first tag of the old one.",
      symptoms: [.progress, .eventualDrain, .noOrphans], conditions: [.redeclares],
      signs: [.mixedAfterDelete])
  }

  /// Without `queue-limits`, it leaves the violations of that guarantee to another bug.
  static func restartDropsHead(
    _ type: QueueKind, _ symptoms: [Guarantee] = [.atLeastOnce, .queueLimits]
  ) -> KnownBug {
    KnownBug(
      scenario: "restart-drops-head", queueType: type,
      title: "A classic queue with reject-publish drops messages at a restart or a failover",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "A new queue process enforces its limit before it reads its overflow setting.",
      symptoms: symptoms, conditions: [.queueRestart], signs: [.overfullRestart])
  }

  static func cancelLeavesBacklog(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "cancel-leaves-backlog", queueType: type,
      title: "After a single active consumer cancels, new messages overtake those that wait",
      links: ["\(server)/commit/8cb313d5a1"], versions: "seen on 3.13.7; fixed in 4.0.0",
      fixedIn: [4, 0], isCauseConfirmed: false,
      cause: "A classic queue activates the next consumer, but does not deliver to it.",
      symptoms: [
        .channelOrder, .priorityOrder, .linearizableFIFO, .flaggedRedelivery, .queueLimits,
      ],
      conditions: [.singleActiveConsumer], signs: [.skippedBacklog])
  }

  static let crashesAfterCancel = [
    ("A mirror", "rabbit_mirror_queue_slave:process_instruction"),
    ("A classic queue", "rabbit_variable_queue:a/1"),
  ].map { process, site in
    KnownBug(
      scenario: "cancel-leaves-backlog", queueType: .mirrored,
      title: "\(process) crashes after the single active consumer has cancelled",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 0], isCauseConfirmed: false,
      cause: "The queue delivers a new message directly, although it is not empty.",
      symptoms: [.cleanLogs], crashSite: site,
      conditions: [.singleActiveConsumer, .crashReason("{badmatch,false}")],
      signs: [.skippedBacklog])
  }

  static let concurrentPolicies = [QueueKind.quorum, .mirrored, .plain].map { type in
    KnownBug(
      scenario: "concurrent-policies", queueType: type,
      title: "A change of one policy can undo a concurrent change of another",
      links: [], versions: "seen on 3.13.7", isCauseConfirmed: false,
      cause: "Each change reads all policies first, and later applies them to all queues.",
      symptoms: [.queueLimits], conditions: [.behaviours], signs: [.overlappingPolicies])
  }

  /// Ra 3.3.0 handles the first of these results.
  static let terminatingFollowers = [
    ("{stop,", ["https://github.com/rabbitmq/ra/commit/09899df6"]), ("{keep_state,", []),
  ].map { result, links in
    KnownBug(
      scenario: "terminating-follower",
      title: "A follower crashes while it waits to terminate after the deletion of its queue",
      links: links, versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs: it has no clause for some results of an ordinary follower.",
      symptoms: [.cleanLogs], crashSite: "ra_server_proc:terminating_follower",
      conditions: [.crashReason("no case clause matching " + result)])
  }

  static let restartsBesideMirror = [
    ("rabbit_mirror_queue_slave:init_it_in_mnesia", "case_clause"),
    ("duplicate_live_master", "{duplicate_live_master,"),
    ("rabbit_prequeue:init", "{badmatch,true}"),
  ].map { site, reason in
    KnownBug(
      scenario: "restart-beside-mirror", queueType: .mirrored,
      title: "A mirrored queue that restarts after a crash can crash again when it adds a mirror",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 0], isCauseConfirmed: false,
      cause: "Inferred from logs: it restarts as the leader while one of its mirrors still runs.",
      symptoms: [.cleanLogs], crashSite: site, conditions: [.crashReason(reason)],
      signs: [.logged("Restarting crashed queue")])
  }

  static func commitAfterReject(_ symptoms: [Guarantee], sign: Sign) -> KnownBug {
    KnownBug(
      scenario: "commit-after-reject",
      title: "A transaction commits although a quorum queue has rejected its messages",
      links: ["\(server)/issues/8966"], versions: "seen on 3.13.7, 4.2.5 and 4.3.6",
      isCauseConfirmed: false,
      cause: "The channel overwrites the failure of the transaction before it answers the commit.",
      symptoms: symptoms, conditions: [.transactions], signs: [sign])
  }

  static func deliveryAfterCancel(_ type: QueueKind) -> KnownBug {
    KnownBug(
      scenario: "delivery-after-cancel", queueType: type,
      title: "A delivery follows basic.cancel-ok if a classic queue's node fails during the cancel",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause: "The channel answers the cancel itself, before the deliveries that wait for it.",
      symptoms: [.deliveryProtocol], conditions: [.nodeFailure], signs: [.cancelDuringFailure])
  }

  static func duringDelete(_ request: String, at site: String, _ reason: String) -> KnownBug {
    KnownBug(
      scenario: "use-during-delete",
      title: "A channel crashes if it \(request) a quorum queue that is being deleted",
      links: [], versions: "seen on 3.13.7", fixedIn: [4, 1], isCauseConfirmed: false,
      cause: "The channel does not expect the error of a member that has stopped.",
      symptoms: [.cleanLogs], crashSite: site, conditions: [.crashReason(reason)],
      signs: [.errorsDuringDelete])
  }
}
