import Environment
import Features
import Harness
import Operations

extension KnownBug {
  /// The most harmful first. An entry states only what runs or upstream sources show.
  package static let all = losses + stalls + partitions + crashes + streams + routing

  /// Every bug that triage can match.
  package static let labelled = all + foundBySearch + foundByBehaviours + foundByStorms

  /// The names by which a nightly file accepts them.
  package static var names: [String] { labelled.map(\.scenario).uniqued() }

  /// The bugs that lose the messages of quorum queues on one of these versions.
  package static func quorumLosses(on versions: [String], upgrading: Bool) -> [KnownBug] {
    losses.filter { bug in
      bug.queueType == .quorum && versions.contains(where: bug.affects)
        && (upgrading || !bug.conditions.contains(.fault(.upgrade)))
    }
  }

  static let server = "https://github.com/rabbitmq/rabbitmq-server"

  private static let losses = [
    KnownBug(
      scenario: "uncommitted-tail",
      title: "Quorum queues lose confirmed messages when a former leader returns",
      links: ["https://github.com/rabbitmq/ra/pull/508"],
      versions: "through 4.0.6; fixed in 4.0.7", fixedIn: [4, 0, 7], isCauseConfirmed: true,
      cause: """
        The former leader applies uncommitted entries at the end of its log. A single Ra follower \
        does so before the fix, and not after it.
        """,
      symptoms: [
        .atLeastOnce, .replicasAgree, .flaggedRedelivery, .noOrphans, .stateMachineSafety,
      ],
      conditions: [.leaderChange], signs: [.divergentCommands, .disputedMessages]),
    KnownBug(
      scenario: "many-consumers",
      title: "Replicas of a quorum queue with many consumers diverge when a follower fails",
      links: [
        "\(server)/issues/14136",
        "\(server)/pull/13971",
      ],
      versions: "before 4.1.1; seen on 3.10.8 and 3.13.7", fixedIn: [4, 1, 1],
      isCauseConfirmed: false,
      cause: """
        Replicas requeue messages in the order of a map of consumers, and Erlang orders maps of \
        more than 32 keys by hash. On 3.13.7 the bug appeared with 33 consumers and not with 32; \
        no broker with only the fix was run.
        """,
      symptoms: [.atLeastOnce, .replicasAgree, .flaggedRedelivery, .stateMachineSafety],
      conditions: [.nodeFailure, .manyConsumers], signs: [.divergenceAtFailure, .disputedMessages]),
    KnownBug(
      scenario: "remove-during-upgrade",
      title: "Removing a member during the upgrade to 4.x breaks a quorum queue for good",
      links: ["\(server)/issues/17504", "\(server)/issues/17199"],
      versions: "upgrades from 3.13; seen with 4.2.5",
      since: [3, 13], fixedIn: [4, 0], isCauseConfirmed: false,
      cause: """
        The queue keeps the old version of its state machine, which crashes on the commands that \
        channels send once the feature flags are enabled. The crash matches the upstream report.
        """,
      symptoms: [.cleanLogs, .eventualDrain, .progress], crashSite: "rabbit_fifo_v3",
      conditions: [.fault(.upgrade)]),
    KnownBug(
      scenario: "drain-master", queueType: .mirrored,
      title: "Maintenance mode loses the messages of mirrored queues with one mirror",
      links: ["\(server)/issues/2749"], versions: "from 3.8.8; fixed in 3.8.12", since: [3, 8, 8],
      fixedIn: [3, 8, 12], isCauseConfirmed: false,
      cause: """
        The master's transfer drops the synchronised mirror before the new one has the messages. \
        The symptom and the versions match the upstream report.
        """,
      symptoms: [.atLeastOnce], conditions: [.fault(.drain)], signs: [.backlogLostInMaintenance]),
  ]

  private static let stalls = [
    KnownBug(
      scenario: "consumer-priority",
      title: "A quorum queue stops delivering when its single active consumer is preempted",
      links: ["\(server)/issues/14141"], versions: "from 4.0.0; fixed in 4.1.2", since: [4],
      fixedIn: [4, 1, 2], isCauseConfirmed: false,
      cause: """
        If the outgoing consumer requeues its last message, the consumer of higher priority is \
        never activated. The symptom and the versions match the upstream report.
        """,
      symptoms: [.progress],
      conditions: [.singleActiveConsumer, .stall([.noDeliveries, .starvedConsumer])],
      signs: [.state(.noActiveConsumer)]),
    KnownBug(
      scenario: "slow-publisher",
      title: "A slow publisher to a quorum queue gets no confirms after a partition",
      links: ["\(server)/pull/14589"], versions: "seen on 4.0.5; fixed in 4.1.5 and 4.2.0",
      fixedIn: [4, 1, 5], isCauseConfirmed: false,
      cause: """
        A channel resends publishes that the partition dropped only after 32 are pending. The \
        length of the stall matches the source; no broker with only the fix was run.
        """,
      symptoms: [.progress], conditions: [.partition, .stall([.noConfirms, .unansweredPublish])],
      signs: [.ignoredPublishes]),
    KnownBug(
      scenario: "surviving-consumer",
      title: "A quorum queue starves a consumer that survives a partition and a leader change",
      links: [], versions: "from 4.3.0; seen on 4.3.6; no fix is known", since: [4, 3],
      isCauseConfirmed: true,
      cause: """
        A consumer whose node is reported down twice stays suspected. One more clause in the \
        queue's state machine fixes it, also in a cluster.
        """,
      symptoms: [.progress],
      conditions: [.partition, .stall([.noDeliveries, .starvedConsumer])],
      signs: [.state(.suspectedConsumer)]),
    KnownBug(
      scenario: "leader-change-while-down",
      title: "Quorum queues leave messages stuck unacked after a leader change",
      links: [], versions: "from 4.3.0; seen on 4.3.6; no fix is known", since: [4, 3],
      isCauseConfirmed: true,
      cause: """
        A consumer whose node is reported down twice is never monitored again. This was shown \
        with the queue's state machine alone.
        """,
      symptoms: [.noOrphans], required: [.noOrphans],
      conditions: [.nodeFailure], signs: [.state(.suspectedConsumer)]),
    KnownBug(
      scenario: "lost-deliveries",
      title: "A quorum queue starves a consumer on a node without a replica after a link is reset",
      links: [], versions: "from 4.3.0; seen on 4.3.6; no fix is known", since: [4, 3],
      isCauseConfirmed: false,
      cause: """
        Deliveries are lost with the connection, and 4.3 no longer requeues them. A channel \
        fetches lost deliveries only when a later one arrives, which a full prefetch prevents.
        """,
      symptoms: [.progress, .noOrphans],
      conditions: [
        .partition, .nodeWithoutReplica, .noCrash, .stall([.noDeliveries, .starvedConsumer]),
      ], signs: [.disconnectedConsumer]),
    KnownBug(
      scenario: "same-leader-again",
      title: "Quorum queue consumers stall when the same leader is re-elected",
      links: ["\(server)/commit/472bd0dbbc"],
      versions: "seen on 3.8.9; the likely fix is in 3.10.0", fixedIn: [3, 10],
      isCauseConfirmed: false,
      cause: """
        A channel resends acks only when it learns of a different leader. This was read from the \
        source; no broker with only that fix was run.
        """,
      symptoms: [.noOrphans], conditions: [.nodeFailure], signs: [.reelection]),
  ]

  private static let partitions = [
    KnownBug(
      scenario: "reset-peers",
      title: "A connection reset between nodes partitions Mnesia for good under pause_minority",
      links: ["\(server)/issues/17319"], versions: "with Mnesia, which 4.3.0 removes",
      fixedIn: [4, 3], isCauseConfirmed: false,
      cause: """
        Mnesia drops a peer as soon as the connection breaks, but no node pauses for so short an \
        outage. The symptom matches the upstream report.
        """,
      symptoms: [.clusterRecovers], conditions: [.pauseMinority, .partition, .fault(.resetLinks)],
      signs: [.partitionAtReset]),
    KnownBug(
      scenario: "cut-while-resuming",
      title: "A second partition while a paused node resumes leaves the cluster partitioned",
      links: ["\(server)/issues/2175"], versions: "with Mnesia, which 4.3.0 removes",
      fixedIn: [4, 3], isCauseConfirmed: false,
      cause: """
        A node that is still resuming does not pause again. The symptom matches the upstream report.
        """,
      symptoms: [.clusterRecovers], conditions: [.pauseMinority, .secondPartition],
      signs: [.partitionAfterPause]),
  ]

  private static let streams = [
    KnownBug(
      scenario: "stream-lost-listener", queueType: .stream,
      title: "Stream clients hang at the first leader change after a partition",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause:
        "The coordinator forgets the channels of a node that it cannot reach, so it does not "
        + "tell them about later elections.",
      symptoms: [.eventualDrain, .progress, .confirmProtocol],
      conditions: [.nodeFailure, .stall([.noConfirms, .noDeliveries, .starvedConsumer])],
      signs: [.state(.forgottenListener)]),
    KnownBug(
      scenario: "stream-sequence-gap", queueType: .stream,
      title: "A stream confirms messages that a connection reset between nodes dropped",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: true,
      cause:
        "A channel resends only to a new leader, which takes the messages for duplicates, "
        + "because later ones were stored in the meantime.",
      symptoms: [.atLeastOnce],
      conditions: [.partition, .noCrash], signs: [.lateConfirms, .state(.streamElection)]),
    KnownBug(
      scenario: "stream-skipped-offsets", queueType: .stream,
      title: "A stream reader skips messages that reach its replica while it subscribes",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [3, 9], isCauseConfirmed: true,
      cause:
        "For an offset beyond the end, Osiris reads the index again and starts at its new end. "
        + "A delay between the two reads causes the skip.",
      symptoms: [.noSkips], signs: [.skipAtSubscription]),
    KnownBug(
      scenario: "channel-late-reply", queueType: .stream,
      title: "A channel that started the stream coordinator crashes when the coordinator restarts",
      links: [], versions: "seen on 4.2.5", since: [3, 13],
      isCauseConfirmed: true,
      cause: "Ra keeps the caller in the child specification, and replies again at each restart.",
      symptoms: [.cleanLogs], crashSite: "rabbit_channel:handle_info",
      conditions: [.crashReason(">,ok}")]),
    KnownBug(
      scenario: "stream-resend", queueType: .stream,
      title: "A stream drops confirmed messages as duplicates after a leader change",
      links: ["\(server)/pull/12236"], versions: "seen on 3.13.7; fixed in 4.0.0", since: [3, 9],
      fixedIn: [4, 0], isCauseConfirmed: false,
      cause:
        "A channel resends under its confirm numbers, which are ahead of the stream's own "
        + "sequence if it also publishes elsewhere. The versions match the upstream fix.",
      symptoms: [.atLeastOnce], conditions: [.nodeFailure],
      signs: [.lossesAfterResend, .state(.streamElection)]),
    KnownBug(
      scenario: "stream-election", queueType: .stream,
      title: "Stream readers receive nothing after a leader change",
      links: ["\(server)/issues/4133"], versions: "seen on 3.9.9; fixed in 3.9.14", since: [3, 9],
      fixedIn: [3, 9, 14], isCauseConfirmed: false,
      cause:
        "An election restarts every replica, and readers are not attached again. The symptom "
        + "matches the upstream report.",
      symptoms: [.eventualDrain, .progress], conditions: [.nodeFailure],
      signs: [.starvedSinceElection]),
    KnownBug(
      scenario: "stream-replica-removed", queueType: .stream,
      title: "A stream reader hangs without a cancel when its replica is deleted",
      links: ["\(server)/pull/11915"], versions: "seen on 3.13.7; fixed in 4.0.0", since: [3, 9],
      fixedIn: [4, 0], isCauseConfirmed: false,
      cause:
        "The coordinator does not tell the reader's channel. The symptom matches the upstream fix.",
      symptoms: [.progress], conditions: [.fault(.removeMember)],
      signs: [.starvedOnRemovedReplica]),
    KnownBug(
      scenario: "stream-leader-removed", queueType: .stream,
      title: "A stream reader hangs without a cancel when the leader's replica is deleted",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause:
        "The coordinator's eval_listener reports a deleted member only if it is not the writer.",
      symptoms: [.progress],
      conditions: [.fault(.removeMember), .leaderChange], signs: [.starvedOnRemovedReplica]),
  ]

  private static let routing = [
    KnownBug(
      scenario: "sibling-unbind",
      title: "An unbind also disables a binding that differs only in its arguments",
      links: ["\(server)/issues/14533"], versions: "with Khepri; fixed in 4.2.0", since: [3, 13],
      fixedIn: [4, 2], isCauseConfirmed: false,
      cause:
        "Khepri's routing index has one entry for both. The symptom matches the upstream report.",
      symptoms: [.routing], conditions: [.khepri], signs: [.missedRoutes(.siblingUnbound)]),
    KnownBug(
      scenario: "exclusive-partition",
      title: "A partition deletes an exclusive queue and its bindings under a connected consumer",
      links: ["\(server)/pull/14573"], versions: "with Khepri; fixed in 4.2.0", since: [3, 13],
      fixedIn: [4, 2], isCauseConfirmed: false,
      cause:
        "The majority deletes the transient queues of a node that it cannot reach. The symptom "
        + "matches the upstream fix.",
      symptoms: [.routing], conditions: [.khepri, .partition],
      signs: [.missedRoutes(.transientAfterPartition)]),

  ]

  private static let crashes = [
    KnownBug(
      scenario: "full-queue-failover", queueType: .mirrored,
      title: "A mirror crashes when the master of a full queue fails",
      links: ["\(server)/pull/7579"], versions: "seen on 3.10.8; fixed in 3.12.0",
      fixedIn: [3, 12],
      isCauseConfirmed: false,
      cause: """
        The new master does not tell its mirrors about the messages that it requeues. The crash \
        and the versions match the upstream fix.
        """,
      symptoms: [.cleanLogs], crashSite: "update_delta"),
    KnownBug(
      scenario: "resubscribe",
      title: "A channel crashes when it consumes from a quorum queue again under the same tag",
      links: ["\(server)/issues/5927"], versions: "from 3.10.0; fixed in 3.10.9 and 3.11.1",
      since: [3, 10], fixedIn: [3, 10, 9], alsoFixedIn: [[3, 11, 1]], isCauseConfirmed: false,
      cause: """
        The channel takes the new subscription's deliveries for out of sequence, and fetches \
        messages in a form that it cannot deliver. The crash matches the upstream report.
        """,
      symptoms: [.cleanLogs], crashSite: "handle_deliver0"),
  ]
}
