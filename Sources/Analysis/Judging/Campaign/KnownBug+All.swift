import Features
import Harness
import Operations

extension KnownBug {
  /// The most harmful first. An entry states only what runs or upstream sources show.
  package static let all = losses + stalls + partitions + crashes + streams + routing

  /// The bugs that lose the messages of quorum queues on one of these versions.
  package static func quorumLosses(on versions: [String], upgrading: Bool) -> [KnownBug] {
    losses.filter { bug in
      bug.queueType == .quorum && versions.contains(where: bug.affects)
        && (upgrading || !bug.conditions.contains(.fault(.upgrade)))
    }
  }

  /// Those that have a scenario have it in docs/reports, and not in the library.
  package static let foundBySearch = [
    KnownBug(
      scenario: "stream-small-segments", queueType: .stream,
      title: "A reader of a stream with small segments crashes its channel",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4, 2], isCauseConfirmed: false,
      cause: "It does not occur without read-ahead.", symptoms: [.cleanLogs],
      crashSite: "osiris_log:parse_header", conditions: [.crashReason("function_clause")]),
    KnownBug(
      scenario: "stream-stale-iterator", queueType: .stream,
      title:
        "A stream reader crashes its channel when its replica restarts in the middle of a chunk",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4, 2], isCauseConfirmed: false,
      cause: "The channel closes the segment, and keeps the iterator that reads from it.",
      symptoms: [.cleanLogs], crashSite: "osiris_log:iter_read_ahead",
      conditions: [.crashReason("einval")]),
    KnownBug(
      scenario: "stream-replica-after-power-loss", queueType: .stream,
      title: "A stream replica with several segments does not start after a power loss",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: true,
      cause: "Its first segment is empty. Emptying the files of a killed node has the same effect.",
      symptoms: [.eventualDrain], conditions: [.fault(.powerLoss)]),
    KnownBug(
      scenario: "stream-replica-after-power-loss", queueType: .stream,
      title: "Readers of a stream crash if a power loss has left its first segment empty",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs],
      crashSite: "osiris_log:chunk_id_range_from_idx_files",
      conditions: [.fault(.powerLoss), .crashReason("einval")]),
    KnownBug(
      scenario: "stream-replica-after-power-loss", queueType: .stream,
      title: "The writer of a stream crashes if a power loss has left its first segment empty",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs],
      crashSite: "osiris_log:init/",
      conditions: [.fault(.powerLoss), .crashReason("no case clause")]),
    KnownBug(
      scenario: "stream-replica-after-power-loss", queueType: .stream,
      title: "A writer cannot describe its log if a power loss has left its first segment empty",
      links: [], versions: "seen on 4.2.5", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs],
      crashSite: "osiris_log:offset_range_from_chunk_range",
      conditions: [.fault(.powerLoss), .crashReason("function_clause")]),
    KnownBug(
      scenario: "stream-replica-after-power-loss", queueType: .stream,
      title: "The writer of a stream crashes on a chunk's trailer after a power loss",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Inferred from logs.", symptoms: [.cleanLogs],
      crashSite: "osiris_tracking:parse_trailer",
      conditions: [.fault(.powerLoss), .crashReason("function_clause")]),
    KnownBug(
      scenario: "publisher-after-same-leader",
      title: "Recent publishers get no confirms after their leader is elected again",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4, 2], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.progress],
      conditions: [.fault(.powerLoss), .stall([.noConfirms])]),
    KnownBug(
      scenario: "exclusive-deleted-on-node-up",
      title: "A live exclusive queue is deleted, and crashes when it is declared again",
      links: [], versions: "seen on 4.3.6", since: [4, 2], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs],
      crashSite: "rabbit_classic_queue_index_v2:init",
      conditions: [.nodeFailure, .crashReason("true")]),
    KnownBug(
      scenario: "exclusive-deleted-on-node-up",
      title: "A live exclusive queue is deleted, and a channel crashes when it binds the queue",
      links: [], versions: "seen on 4.3.6", since: [4, 2], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs],
      crashSite: "rabbit_db_binding:'-create",
      conditions: [.nodeFailure, .crashReason("keep_while_conditions_not_met")]),
    KnownBug(
      scenario: "delete-during-boot",
      title: "A replica crashes if its queue is deleted while its node boots",
      links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
      cause: "Inferred from logs and source.", symptoms: [.cleanLogs], crashSite: "ra_lib:unwrap",
      conditions: [.nodeFailure, .queueDeletion]),
    KnownBug(
      scenario: "restart-during-delete",
      title: "A replica crashes when it recovers a log that deletes its queue",
      links: ["https://github.com/rabbitmq/ra/pull/661"], versions: "seen on 4.0.5 and 4.3.6",
      isCauseConfirmed: false,
      cause: "Inferred from logs.", symptoms: [.cleanLogs], crashSite: "delete_and_terminate",
      conditions: [.nodeFailure, .queueDeletion]),
    KnownBug(
      scenario: "replica-after-delete",
      title: "A leader crashes when an old replica of a half-deleted queue returns",
      links: ["https://github.com/rabbitmq/ra/issues/513"], versions: "seen on 4.3.6",
      isCauseConfirmed: false,
      cause: "Inferred from logs.", symptoms: [.cleanLogs], crashSite: "ra_server:make_rpc_effect",
      conditions: [.nodeFailure, .queueDeletion]),
    KnownBug(
      scenario: "late-dead-letter-worker",
      title: "Dead letters stay in their queue when a former leader's worker subscribes late",
      links: ["\(server)/pull/16203"], versions: "seen on 4.2.5; fixed in 4.2.7 and 4.3.1",
      since: [3, 10], fixedIn: [4, 2, 7], alsoFixedIn: [[4, 3, 1]], isCauseConfirmed: false,
      cause: "A trace showed the late subscription, which replaces the leader's own worker.",
      symptoms: [.eventualDrain, .progress], conditions: [.requiredState(.remoteDeadLetterWorker)]),
    KnownBug(
      scenario: "preempted-consumer",
      title: "A single active consumer that dies while it is preempted is activated again",
      links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
      cause: "The return of its last message moves it to the waiting consumers, where it stays.",
      symptoms: [.noOrphans, .eventualDrain, .progress],
      conditions: [.singleActiveConsumer, .noCrash, .requiredState(.quiescingConsumer)]),
    KnownBug(
      scenario: "stream-subscribe-during-retention", queueType: .stream,
      title: "A channel crashes if it subscribes while retention deletes several segments",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Osiris gives up after three missing files, and the channel expects a reader.",
      symptoms: [.cleanLogs], crashSite: "rabbit_stream_queue:begin_stream",
      conditions: [.crashReason("retries_exhausted")]),
    KnownBug(
      scenario: "vote-during-log-restart",
      title: "A replica exits silently and for good if it votes while Ra's log processes restart",
      links: [], versions: "seen on 4.2.5", since: [4], isCauseConfirmed: true,
      cause: "Its call exits with `shutdown`, after which its supervisor does not restart it.",
      symptoms: [.noOrphans, .eventualDrain, .progress],
      conditions: [.fault(.crashSegmentWriter), .noCrash, .requiredState(.missingReplica)]),
    KnownBug(
      scenario: "timer-without-log-writer",
      title: "A leader crashes if a timer of its queue fires while Ra's log writer is down",
      links: ["https://github.com/rabbitmq/ra/commit/edd5f218"],
      versions: "seen on 4.2.5; the fix is in Ra 3.1.3", fixedIn: [4, 3], isCauseConfirmed: true,
      cause: "The handler of a machine timeout expects the server to stay in the state `leader`.",
      symptoms: [.cleanLogs], crashSite: "ra_server_proc:leader",
      conditions: [.crashReason("{await_condition")]),
  ]

  private static let server = "https://github.com/rabbitmq/rabbitmq-server"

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
      conditions: [.leaderChange, .divergentCommands]),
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
      conditions: [.nodeFailure, .manyConsumers, .divergentStates]),
    KnownBug(
      scenario: "remove-during-upgrade",
      title: "Removing a member during the upgrade to 4.x breaks a quorum queue for good",
      links: ["\(server)/issues/17504", "\(server)/issues/17199"],
      versions: "upgrades from 3.13; seen with 4.2.5",
      since: [3, 13], fixedIn: [4], isCauseConfirmed: false,
      cause: """
        The queue keeps the old version of its state machine, which crashes on the commands that \
        channels send once the feature flags are enabled. The crash matches the upstream report.
        """,
      symptoms: [.cleanLogs], crashSite: "rabbit_fifo_v3", conditions: [.fault(.upgrade)]),
    KnownBug(
      scenario: "drain-master", queueType: .mirrored,
      title: "Maintenance mode loses the messages of mirrored queues with one mirror",
      links: ["\(server)/issues/2749"], versions: "from 3.8.8; fixed in 3.8.12", since: [3, 8, 8],
      fixedIn: [3, 8, 12], isCauseConfirmed: false,
      cause: """
        The master's transfer drops the synchronised mirror before the new one has the messages. \
        The symptom and the versions match the upstream report.
        """,
      symptoms: [.atLeastOnce], conditions: [.fault(.drain)]),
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
      conditions: [.singleActiveConsumer, .stall([.noDeliveries, .starvedConsumer])]),
    KnownBug(
      scenario: "slow-publisher",
      title: "A slow publisher to a quorum queue gets no confirms after a partition",
      links: ["\(server)/pull/14589"], versions: "seen on 4.0.5; fixed in 4.1.5 and 4.2.0",
      fixedIn: [4, 1, 5], isCauseConfirmed: false,
      cause: """
        A channel resends publishes that the partition dropped only after 32 are pending. The \
        length of the stall matches the source; no broker with only the fix was run.
        """,
      symptoms: [.progress], conditions: [.partition, .stall([.noConfirms, .unansweredPublish])]),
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
      conditions: [
        .partition, .stall([.noDeliveries, .starvedConsumer]), .state(.suspectedConsumer),
      ]),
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
      conditions: [.nodeFailure, .state(.suspectedConsumer)]),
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
      symptoms: [.noOrphans], conditions: [.nodeFailure]),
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
      symptoms: [.clusterRecovers], conditions: [.pauseMinority, .partition, .fault(.resetLinks)]),
    KnownBug(
      scenario: "cut-while-resuming",
      title: "A second partition while a paused node resumes leaves the cluster partitioned",
      links: ["\(server)/issues/2175"], versions: "with Mnesia, which 4.3.0 removes",
      fixedIn: [4, 3], isCauseConfirmed: false,
      cause: """
        A node that is still resuming does not pause again. The symptom matches the upstream report.
        """,
      symptoms: [.clusterRecovers], conditions: [.pauseMinority, .secondPartition]),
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
      conditions: [
        .nodeFailure, .stall([.noConfirms, .noDeliveries, .starvedConsumer]),
        .state(.forgottenListener),
      ]),
    KnownBug(
      scenario: "stream-sequence-gap", queueType: .stream,
      title: "A stream confirms messages that a connection reset between nodes dropped",
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: true,
      cause:
        "A channel resends only to a new leader, which takes the messages for duplicates, "
        + "because later ones were stored in the meantime.",
      symptoms: [.atLeastOnce],
      conditions: [.partition, .noCrash, .lateConfirms, .state(.streamElection)]),
    KnownBug(
      scenario: "stream-skipped-offsets", queueType: .stream,
      title: "A stream reader skips messages that reach its replica while it subscribes",
      links: [], versions: "seen on 4.2.5", since: [3, 9], isCauseConfirmed: true,
      cause:
        "For an offset beyond the end, Osiris reads the index again and starts at its new end. "
        + "A delay between the two reads causes the skip.",
      symptoms: [.noSkips], conditions: [.skipAtSubscription]),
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
      fixedIn: [4], isCauseConfirmed: false,
      cause:
        "A channel resends under its confirm numbers, which are ahead of the stream's own "
        + "sequence if it also publishes elsewhere. The versions match the upstream fix.",
      symptoms: [.atLeastOnce], conditions: [.nodeFailure]),
    KnownBug(
      scenario: "stream-election", queueType: .stream,
      title: "Stream readers receive nothing after a leader change",
      links: ["\(server)/issues/4133"], versions: "seen on 3.9.9; fixed in 3.9.14", since: [3, 9],
      fixedIn: [3, 9, 14], isCauseConfirmed: false,
      cause:
        "An election restarts every replica, and readers are not attached again. The symptom "
        + "matches the upstream report.",
      symptoms: [.eventualDrain, .progress], conditions: [.nodeFailure]),
    KnownBug(
      scenario: "stream-replica-removed", queueType: .stream,
      title: "A stream reader hangs without a cancel when its replica is deleted",
      links: ["\(server)/pull/11915"], versions: "seen on 3.13.7; fixed in 4.0.0", since: [3, 9],
      fixedIn: [4], isCauseConfirmed: false,
      cause:
        "The coordinator does not tell the reader's channel. The symptom matches the upstream fix.",
      symptoms: [.progress], conditions: [.fault(.removeMember)]),
    KnownBug(
      scenario: "stream-leader-removed", queueType: .stream,
      title: "A stream reader hangs without a cancel when the leader's replica is deleted",
      links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
      cause:
        "The coordinator's eval_listener reports a deleted member only if it is not the writer.",
      symptoms: [.progress],
      conditions: [.fault(.removeMember), .leaderChange]),
  ]

  private static let routing = [
    KnownBug(
      scenario: "sibling-unbind",
      title: "An unbind also disables a binding that differs only in its arguments",
      links: ["\(server)/issues/14533"], versions: "with Khepri; fixed in 4.2.0", since: [3, 13],
      fixedIn: [4, 2], isCauseConfirmed: false,
      cause:
        "Khepri's routing index has one entry for both. The symptom matches the upstream report.",
      symptoms: [.routing], conditions: [.khepri]),
    KnownBug(
      scenario: "exclusive-partition",
      title: "A partition deletes an exclusive queue and its bindings under a connected consumer",
      links: ["\(server)/pull/14573"], versions: "with Khepri; fixed in 4.2.0", since: [3, 13],
      fixedIn: [4, 2], isCauseConfirmed: false,
      cause:
        "The majority deletes the transient queues of a node that it cannot reach. The symptom "
        + "matches the upstream fix.",
      symptoms: [.routing], conditions: [.khepri, .partition]),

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
