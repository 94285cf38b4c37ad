import Features
import Harness
import Operations

extension KnownBug {
  /// Bugs of Ra that storms found. Each has a script in docs/reports.
  static let foundByStorms: [KnownBug] =
    (withSignsInSteps + withSignsInSteps.compactMap(\.divergenceAlone)).map { bug in
      var bug = bug
      bug.conditions.append(.fault(.storm))
      return bug
    } + [redirectAfterSnapshot, requeuedBySnapshot, overwrittenDelivery, snapshotOverwrite]
    + crashesWithoutWriter + repeatedReturns

  private static let ra = "https://github.com/rabbitmq/ra"
  private static let ofDivergence: [Guarantee] = [
    .stateMachineSafety, .atLeastOnce, .replicasAgree, .flaggedRedelivery, .noOrphans,
    .eventualDrain, .progress, .noResurrection, .channelOrder, .linearizableFIFO, .linearizableBag,
  ]
  /// What a replica that stays down can cause.
  private static let ofLostReplica: [Guarantee] = [
    .cleanLogs, .replicasAgree, .eventualDrain, .progress, .noOrphans, .noInternalErrors,
  ]

  /// Only a storm records steps.
  private static let withSignsInSteps: [KnownBug] =
    forms(of: unwrittenAck, breaking: .unwrittenAck)
    + forms(of: twoLeaders, breaking: .unelectedLeader)
    + forms(of: unverifiedAck, breaking: .unverifiedAck)
    + forms(of: outdatedAck, breaking: .falseAck)
    + forms(of: flushedAck, breaking: .falseAck, with: [.flushedAck])
    + twoLeaderCrashes + lostCommitCrashes + failedTransfers + missedResendCrashes
    + failedWriteCrashes + [
      snapshotTail, lateDown,
      snapshotGap, earlyCheckpoint, unwrittenOverwrite, shorterOverwrite, failedWrite, missedResend,
    ]

  private static let unwrittenAck = KnownBug(
    scenario: StormBug.unwrittenAck.rawValue,
    title: "A follower acks entries that it has not written if it receives them twice", links: [],
    versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: true,
    cause: "It acks repeated entries from its memory tables.", symptoms: [.stateMachineSafety])

  private static let unverifiedAck = KnownBug(
    scenario: StormBug.unverifiedAck.rawValue,
    title: "A follower acks entries of an earlier term that its leader does not have", links: [],
    versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: false,
    cause: "When it has written them, it reports the end of its log to the new leader.",
    symptoms: [.stateMachineSafety])

  private static let twoLeaders = KnownBug(
    scenario: StormBug.twoLeaders.rawValue,
    title: "A leader that hands over can lead its successor's term too", links: [],
    versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: true,
    cause: "It takes the next term from a pre-vote, and resumes leading when its wait times out.",
    symptoms: [.stateMachineSafety])

  /// The two leaders meet, a follower is told to replace what it has applied, or a leader gets an
  /// ack beyond its log.
  private static let twoLeaderCrashes = [
    ("_rpc_in_same_term", "leader_saw"), ("ra_server:handle_follower", "{assert,"),
    ("ra_server:make_rpc_effect", "{assert,"),
  ].map { site, reason in
    twoLeaders.crash(at: site, with: reason, signs: [.harmAfterStep(.unelectedLeader)])
  }

  /// A follower is told to replace what it has applied.
  private static let lostCommitCrashes = [
    (unwrittenAck, [Sign.harmAfterStep(.unwrittenAck)]),
    (unverifiedAck, [.harmAfterStep(.unverifiedAck)]),
    (flushedAck, [.harmAfterStep(.falseAck), .flushedAck]),
  ].map { bug, signs in bug.crash(at: "ra_server:handle_follower", with: "{assert,", signs: signs) }

  private static let failedTransfers = [
    KnownBug(
      scenario: StormBug.suspendedPeer.rawValue,
      title: "A follower gets no more entries after a failed transfer over a busy link",
      links: ["\(ra)/pull/680"], versions: "seen on 4.3.6; the fix is in Ra 3.3.0",
      isCauseConfirmed: false,
      cause: "A leader that waits for a transfer ignores the end of a peer's suspension.",
      symptoms: [.replicasAgree, .progress, .eventualDrain, .noOrphans], signs: [.suspendedPeer]),
    KnownBug(
      scenario: StormBug.missedNodeUp.rawValue,
      title: "A consumer stays suspected if its node reconnects during a failed transfer",
      links: [], versions: "seen on 3.13.7, 4.2.5 and 4.3.6", isCauseConfirmed: false,
      cause:
        "A leader that waits for a transfer ignores that a node is up, and does not ask again.",
      symptoms: [.progress, .eventualDrain, .noOrphans], signs: [.missedNodeUp]),
  ]

  private static let redirectAfterSnapshot = KnownBug(
    scenario: "redirect-after-snapshot",
    title: "A replica crashes if a request reaches it just after an interrupted snapshot",
    links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
    cause: "It forgets its leader, but keeps the monitor of that leader.", symptoms: [.cleanLogs],
    crashSite: "ra_server_proc:maybe_redirect", conditions: [.crashReason("#Ref<")])

  private static let snapshotGap = KnownBug(
    scenario: StormBug.snapshotGap.rawValue,
    title: "A replica never starts again if it is killed while it receives a snapshot", links: [],
    versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
    cause: "The snapshot's live entries are in its log, which then has a gap before them.",
    symptoms: ofLostReplica,
    crashSite: "ra_log:init", conditions: [.crashReason("gap_between_snapshot_and_log_range")],
    signs: [.interruptedSnapshot])

  private static let earlyCheckpoint = KnownBug(
    scenario: StormBug.earlyCheckpoint.rawValue,
    title: "A replica keeps crashing if it loses unwritten entries that its checkpoint covers",
    links: [], versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: false,
    cause: "It starts from the checkpoint, and then refuses the entries before it.",
    symptoms: ofLostReplica,
    crashSite: "ra_server:handle_follower", conditions: [.crashReason("{assert,")],
    signs: [.checkpointBeyondLog])

  private static let flushedAck = KnownBug(
    scenario: "flushed-ack",
    title: "A follower acks entries that it has replaced when they reach its segments", links: [],
    versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
    cause: "It takes the end of its segments for its last written entry.",
    symptoms: [.stateMachineSafety])

  private static let unwrittenOverwrite = KnownBug(
    scenario: "unwritten-overwrite",
    title: "Replicas diverge if the log writer crashes while a follower replaces entries",
    links: [],
    versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: true,
    cause: "It takes the new entries for written, because the writer has seen their indexes.",
    symptoms: ofDivergence, signs: [.revertedEntry, .disputedMessages])

  private static let shorterOverwrite = KnownBug(
    scenario: unwrittenOverwrite.scenario,
    title: "A replica never starts again if its log ends before its log writer's last index",
    links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
    cause: "It looks for the term of that entry, which it has removed.", symptoms: ofLostReplica,
    crashSite: "ra_lib:unwrap", signs: [.failedStart])

  private static let failedWrite = KnownBug(
    scenario: "failed-write",
    title: "Replicas diverge if a follower is to replace entries while its log writer is down",
    links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
    cause: "It compares the leader's next entries with those that it has failed to write.",
    symptoms: ofDivergence, signs: [.failedWrite, .disputedMessages])

  private static let failedWriteCrashes = [
    ("ra_mt:fold", "missing_key"), ("ra_lib:unwrap", "unwrap"),
    ("ra_mt:stage", "unexpected_sparse"),
    ("ra_server_proc:handle_leader", "unexpected_sparse"),
  ].map { site, reason in
    failedWrite.crash(
      at: site, with: reason, signs: [.crashAfterFailedWrite], symptoms: ofLostReplica)
  }

  private static let missedResend = KnownBug(
    scenario: "missed-resend",
    title: "A replica loses acked entries if it restarts just after its log writer", links: [],
    versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
    cause: "The new writer has forgotten it, and accepts its next entry despite the gap.",
    symptoms: ofDivergence, signs: [.divergenceAfterGap, .disputedMessages])

  /// The gap is before the first segment, or within one.
  private static let missedResendCrashes = [
    ("ra_log:init", "gap_between_snapshot_and_log_range"), ("ra_log_segment:fold", "missing_key"),
  ].map { site, reason in
    missedResend.crash(
      at: site, with: reason, signs: [.gapAfterWriterRestart], symptoms: ofLostReplica)
  }

  private static let snapshotTail = KnownBug(
    scenario: "snapshot-tail",
    title: "A replica diverges if it stops while it receives a snapshot",
    links: [], versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: true,
    cause: "At its start, it joins its old log to the snapshot's live entries.",
    symptoms: ofDivergence, signs: [.partialSnapshot, .disputedMessages])

  private static let lateDown = KnownBug(
    scenario: "late-down",
    title: "Clients stay suspected if their node reconnects before the leader sees it disconnect",
    links: [], versions: "seen on 4.2.5 and 4.3.6", isCauseConfirmed: false,
    cause: "The end of their channels has a low priority, so the news of the node overtakes it.",
    symptoms: [.progress, .eventualDrain, .noOrphans], signs: [.lateDown])

  private static let crashesWithoutWriter = [
    ("handle_node_status_change", "{await_condition"), ("handle_receive_snapshot", "wal_down"),
    ("ra_log:init", "wal_down"),
  ].map { site, reason in
    KnownBug(
      scenario: StormBug.crashWithoutLogWriter.rawValue,
      title: "A replica crashes while Ra's log writer restarts, and can stay down", links: [],
      versions: "seen on 4.2.5 and 4.3.6", since: [4], isCauseConfirmed: false,
      cause: "Two handlers do not expect a failed write, and a start needs the writer.",
      symptoms: ofLostReplica, crashSite: site, conditions: [.crashReason(reason)])
  }

  /// A leader catches the error, logs its stack, and exits.
  private static let repeatedReturns = ["rabbit_fifo:return_one", "ra_server_proc:handle_leader"]
    .map { site in
      KnownBug(
        scenario: "repeated-return",
        title: "A queue crashes for good if a return names a cancelled consumer's message twice",
        links: [
          "https://github.com/rabbitmq/rabbitmq-server/commit/43d5d3db"
        ], versions: "seen on 4.3.6; upstream's main branch has the fix", since: [4, 3],
        isCauseConfirmed: true, cause: "The first return removes the consumer.",
        symptoms: ofLostReplica + [.confirmProtocol], crashSite: site,
        conditions: [.crashReason("{badkey,")], signs: [.logged("{rabbit_fifo,return_one,")])
    }

  private static let snapshotOverwrite = KnownBug(
    scenario: "snapshot-overwrite",
    title: "A leader sends a snapshot twice at once, and the follower crashes", links: [],
    versions: "seen on 4.3.6", since: [4, 3], isCauseConfirmed: false,
    cause: "A late result from its earlier term starts a second sender.", symptoms: [.cleanLogs],
    crashSite: "ra_log:write_sparse", conditions: [.crashReason("overwriting")])

  private static let requeuedBySnapshot = KnownBug(
    scenario: "deliveries-from-snapshot",
    title:
      "A replica that installs a snapshot requeues what a getter or a cancelled consumer holds",
    links: [], versions: "seen on 4.3.6", since: [4], isCauseConfirmed: false,
    cause: "It repeats those deliveries, and the channel returns those of an unknown consumer.",
    symptoms: [.noResurrection, .exclusiveHold, .linearizableFIFO, .linearizableBag],
    signs: [.requeuedBySnapshot])

  private static let overwrittenDelivery = KnownBug(
    scenario: "overwritten-delivery",
    title: "A consumer gets an overwritten entry in place of a confirmed message",
    links: ["\(ra)/issues/679"], versions: "seen on 4.3.6; the fix is in Ra 3.3.0", since: [4, 3],
    isCauseConfirmed: false,
    cause: "A segment has both entries, and the channel's search can find the old one.",
    symptoms: [.atLeastOnce, .flaggedRedelivery, .noResurrection, .channelOrder],
    signs: [.substitutedDeliveries])

  /// The same bug where others have caused the wrong messages.
  private var divergenceAlone: KnownBug? {
    guard signs.contains(.disputedMessages) else { return nil }
    var bug = self
    (bug.symptoms, bug.signs) = ([.stateMachineSafety], signs.filter { $0 != .disputedMessages })
    return bug
  }

  /// The same bug where it makes a replica crash.
  private func crash(
    at site: String, with reason: String, signs: [Sign], symptoms: [Guarantee] = [.cleanLogs]
  ) -> KnownBug {
    var bug = self
    (bug.crashSite, bug.conditions) = (site, [.crashReason(reason)])
    (bug.signs, bug.symptoms) = (signs, symptoms)
    return bug
  }

  /// The broken step alone, and the step with what it can lead to.
  private static func forms(of bug: KnownBug, breaking rule: RaftFailure, with signs: [Sign] = [])
    -> [KnownBug]
  {
    var (alone, harmful) = (bug, bug)
    alone.symptoms = [.stateMachineSafety]
    alone.signs = [.brokenStep(rule)] + signs
    harmful.symptoms = ofDivergence
    harmful.signs = [.harmAfterStep(rule), .disputedMessages] + signs
    return [alone, harmful]
  }
}
