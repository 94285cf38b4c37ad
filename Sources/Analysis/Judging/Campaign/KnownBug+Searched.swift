import Features
import Harness
import Operations

extension KnownBug {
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
      symptoms: [.eventualDrain], conditions: [.fault(.powerLoss)],
      signs: [.logged("failed to get tail of member")]),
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
      conditions: [.fault(.powerLoss), .stall([.noConfirms])], signs: [.ignoredPublishes]),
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
      symptoms: [.eventualDrain, .progress], signs: [.state(.remoteDeadLetterWorker)]),
    KnownBug(
      scenario: "preempted-consumer",
      title: "A single active consumer that dies while it is preempted is activated again",
      links: ["\(server)/commit/3d861d9925"], versions: "seen on 4.3.6", since: [4, 3],
      isCauseConfirmed: true,
      cause: "The return of its last message moves it to the waiting consumers, where it stays.",
      symptoms: [.noOrphans, .eventualDrain, .progress],
      conditions: [.singleActiveConsumer, .noCrash], signs: [.state(.quiescingConsumer)]),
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
      links: [], versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: true,
      cause: "Its call exits with `shutdown`, after which its supervisor does not restart it.",
      symptoms: [.noOrphans, .eventualDrain, .progress],
      conditions: [.fault(.crashSegmentWriter), .noCrash], signs: [.state(.missingReplica)]),
    outdatedAck,
    KnownBug(
      scenario: "ignored-snapshot",
      title: "A replica with uncommitted entries ignores a snapshot, and stalls for two minutes",
      links: ["https://github.com/rabbitmq/ra/issues/696"],
      versions: "seen on 3.13.7, 4.2.5 and 4.3.6; the fix is in Ra 3.3.0", since: [3, 13],
      isCauseConfirmed: false,
      cause: "After a term mismatch, it accepts only a snapshot beyond the end of its own log.",
      symptoms: [.noOrphans, .eventualDrain, .progress, .replicasAgree],
      conditions: [.noCrash], signs: [.state(.pendingSnapshot), .state(.outdatedTail)]),
    KnownBug(
      scenario: "timer-without-log-writer",
      title: "A leader crashes if a timer of its queue fires while Ra's log writer is down",
      links: ["https://github.com/rabbitmq/ra/commit/edd5f218"],
      versions: "seen on 3.13.7 and 4.2.5; the fix is in Ra 3.1.3", fixedIn: [4, 3],
      isCauseConfirmed: true,
      cause: "The handler of a machine timeout expects the server to stay in the state `leader`.",
      symptoms: [.cleanLogs], crashSite: "ra_server_proc:leader",
      conditions: [.crashReason("{await_condition")]),
  ]

  package static let outdatedAck = KnownBug(
    scenario: "outdated-ack",
    title: "A leader commits alone after a follower's longer log was replaced",
    links: ["https://github.com/rabbitmq/ra/pull/637"],
    versions: "seen on 3.13.7 and 4.2.5; the fix is in 4.3.3", fixedIn: [4, 3, 3],
    isCauseConfirmed: false,
    cause: "Until the new entries are on disk, the follower acks the end of its old log.",
    symptoms: [
      .stateMachineSafety, .atLeastOnce, .replicasAgree, .flaggedRedelivery, .noOrphans,
      .eventualDrain, .progress,
    ],
    signs: [.outdatedAck, .disputedMessages])
}
