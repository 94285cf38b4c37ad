import Operations

/// The kinds of fault by name.
///
/// A new kind needs a row here, a case in `Fault` and a `FaultAction`. The row drives the plan
/// codec, the scenario reader, the schema, the generator and the checkers. It may also need:
///
/// - for a new capability, a protocol in `SystemControl`, and each system or `Systems/Nodes`;
/// - for an option type, `FaultOptions`, the coding of `FaultSchedule`, and
///   FaultOption+Scenario.swift;
/// - for a trigger, `Milestone`, `StepPhrase`, `BrokerEventKind`, `MilestoneQuery` and
///   ReachedMilestone+Log.swift;
/// - for a category, `Trouble`;
/// - for a recovery step, `Restoration` and `MeasureCatalogue`.
package enum FaultKind: String, Hashable, Sendable, CaseIterable {
  /// A set of nodes is cut off from the others.
  case isolate
  /// Two halves and a node that sees both.
  case bridge
  /// Overlapping majorities.
  case ring
  /// A cut in one direction, as real packets make it.
  case oneWay = "one-way"
  /// A cut of one direction of the streams only, which real packets cannot make.
  case oneWayStream = "one-way-stream"
  /// Clients are cut off from their node.
  case cutClients = "cut-clients"
  /// Delay, jitter, bandwidth, stalls.
  case slowLinks = "slow-links"
  /// Link faults, disk faults and alarms end.
  case heal
  /// Client connections are reset.
  case resetClients = "reset-clients"
  /// A process is killed.
  case kill
  /// A host is gone.
  case killHost = "kill-host"
  /// A node is stopped in order.
  case stop
  /// A node is started.
  case start
  /// A node is stopped in order and started.
  case restart
  /// Nodes get the next version of their program.
  case upgrade
  /// A process is paused.
  case pause
  /// A process goes on.
  case resume
  /// The mirroring policy is changed.
  case setMirroring = "set-mirroring"
  /// Mirrors are synchronised.
  case synchronise
  /// Leaders are moved.
  case transferLeader = "transfer-leader"
  /// A node loses power.
  case powerLoss = "power-loss"
  /// A disk is slow.
  case slowDisk = "slow-disk"
  /// A disk is full.
  case diskFull = "disk-full"
  /// A disk returns I/O errors.
  case diskError = "disk-error"
  /// A node has a memory alarm.
  case memoryAlarm = "memory-alarm"
  /// A node has a disk alarm.
  case diskAlarm = "disk-alarm"
  /// A node loses its data directory.
  case wipe
  /// Quorum queues gain a replica.
  case addMember = "add-member"
  /// Quorum queues lose a replica.
  case removeMember = "remove-member"
  /// A node is replaced.
  case replaceNode = "replace-node"
  /// A node enters maintenance mode.
  case drain
  /// A node leaves maintenance mode.
  case revive
  /// Feature flags are enabled.
  case enableFeatureFlags = "enable-feature-flags"
  /// A node never returns.
  case killForever = "kill-forever"
  /// Connections between nodes are reset.
  case resetLinks = "reset-links"
  /// One link is cut.
  case cutLink = "cut-link"
  /// A wall clock jumps.
  case clockJump = "clock-jump"
  /// A wall clock jumps back and forth.
  case clockStrobe = "clock-strobe"
  /// A node's files are damaged.
  case corruptFile = "corrupt-file"
  /// A program of an application is killed and started again.
  case killProgram = "kill-program"
  /// A program is shut down gracefully and started again.
  case stopProgram = "stop-program"
  /// A program is paused and resumed.
  case pauseProgram = "pause-program"
  /// The leader of a quorum queue is killed.
  case crashLeader = "crash-leader"
  /// A follower of a quorum queue is killed.
  case crashMember = "crash-member"
  /// Ra's log writer is killed.
  case crashLogWriter = "crash-log-writer"
  /// Ra's segment writer is killed.
  case crashSegmentWriter = "crash-segment-writer"
  /// The writer of a stream is killed.
  case crashStreamWriter = "crash-stream-writer"
  /// A member of the stream coordinator is killed.
  case crashCoordinator = "crash-coordinator"
  /// A channel is killed.
  case crashChannel = "crash-channel"
  /// The callers of a function are suspended for a time.
  case holdAtCall = "hold-at-call"
  /// The first caller of a function is killed.
  case crashAtCall = "crash-at-call"
  /// A node is killed when one of its processes calls a function.
  case killAtCall = "kill-at-call"
  /// The replicas of quorum queues write a checkpoint.
  case checkpoint
  /// The programs of an application fail at single steps of the protocol.
  case protocolFaults = "protocol-faults"
  /// Each quorum queue gets many short faults of its own.
  case storm
}

extension FaultKind {
  /// The table: how each kind of fault is written, what it may be aimed at, and what it means for a
  /// schedule. Plans, scenarios, their schema and the reports read it.
  package var form: FaultForm {
    switch self {
    case .isolate: .isolate
    case .bridge: .bridge
    case .ring: .ring
    case .oneWay: .oneWay
    case .oneWayStream: .oneWayStream
    case .cutClients: .cutClients
    case .slowLinks: .slowLinks
    case .heal: .heal
    case .resetClients: .resetClients
    case .kill: .kill
    case .killHost: .killHost
    case .stop: .stop
    case .start: .start
    case .restart: .restart
    case .upgrade: .upgrade
    case .pause: .pause
    case .resume: .resume
    case .setMirroring: .setMirroring
    case .synchronise: .synchronise
    case .transferLeader: .transferLeader
    case .powerLoss: .powerLoss
    case .slowDisk: .slowDisk
    case .diskFull: .diskFull
    case .diskError: .diskError
    case .memoryAlarm: .memoryAlarm
    case .diskAlarm: .diskAlarm
    case .wipe: .wipe
    case .addMember: .addMember
    case .removeMember: .removeMember
    case .replaceNode: .replaceNode
    case .drain: .drain
    case .revive: .revive
    case .enableFeatureFlags: .enableFeatureFlags
    case .killForever: .killForever
    case .resetLinks: .resetLinks
    case .cutLink: .cutLink
    case .clockJump: .clockJump
    case .clockStrobe: .clockStrobe
    case .corruptFile: .corruptFile
    case .killProgram: .interrupting(by: .kill)
    case .stopProgram: .interrupting(by: .stop)
    case .pauseProgram: .interrupting(by: .pause)
    case .crashLeader: .crashing(.leader)
    case .crashMember: .crashing(.member)
    case .crashLogWriter: .crashing(.logWriter)
    case .crashSegmentWriter: .crashing(.segmentWriter)
    case .crashStreamWriter: .crashing(.streamWriter)
    case .crashCoordinator: .crashing(.streamCoordinator)
    case .crashChannel: .crashing(.channel)
    case .holdAtCall: .atCall(.hold).option(.holdTime).option(.repeatTime)
    case .crashAtCall:
      .atCall(.crash, tries: .processCrashes).with(.killsErlangProcess, .stopsReplicas)
    case .killAtCall: .atCall(.kill, endedBy: .start, tries: .kills).with(.killsProcess)
    case .checkpoint: .checkpoint
    case .protocolFaults: .atProtocolPoints
    case .storm: .storm
    }
  }

  /// Whether it is there to end another fault, rather than to do harm.
  package var isRestoring: Bool { form.isRestoring }

  /// Whether it stays in force: until another step ends it, or permanently.
  package var lasts: Bool { endedBy != nil || isPermanent }

  /// What ends it; nil if it is over at once or permanent.
  package var endedBy: FaultKind? { form.endedBy }

}

extension FaultKind {
  /// What the fault does, in Markdown, for `stoat help faults`.
  package var effect: String {
    switch self {
    case .isolate: "Partitions the target from the other nodes; its clients stay connected"
    case .bridge: "Makes the target the only link between two halves"
    case .ring: "Gives each node a different majority"
    case .oneWay:
      "Blocks the target's outgoing traffic; the reverse direction stalls after 0.2 s, as TCP would"
    case .oneWayStream: "Like `one-way`, but the reverse direction flows, which needs a proxy"
    case .cutClients: "Partitions the target from its clients"
    case .slowLinks:
      "Applies `conditions`: `delay`, `jitter`, `loss`, `bytes-per-second`, or `stall-every` with "
        + "`stall-for`"
    case .heal: "Ends all network, disk and clock faults and alarms, or those of one `step`"
    case .resetClients: "Resets the target's client connections"
    case .kill: "Sends SIGKILL to all targets at once; data already in the kernel is still sent"
    case .killHost: "Silences the target's links and then kills it, so peers see no connection end"
    case .stop: "Shuts the targets down gracefully, one by one"
    case .start: "Starts the targets together"
    case .restart: "Shuts the targets down gracefully and starts them"
    case .upgrade: "Restarts the target on the `--upgrade-to` version with the same data"
    case .pause: "Sends SIGSTOP"
    case .resume: "Sends SIGCONT"
    case .setMirroring: "Applies a new `mirroring` policy"
    case .synchronise: "Synchronises mirrors"
    case .transferLeader: "Makes the target lead the `queues`: `mirrored`, `quorum` or `stream`"
    case .powerLoss: "Kills the target as `kill-host` does, and drops or tears what is `unsynced`"
    case .slowDisk: "Delays each sync by `sync-delay` and each write by `write-delay`, at most 60 s"
    case .diskFull: "Fails whatever needs space with ENOSPC"
    case .diskError: "Fails `operations` with EIO: `read`, `write` or `sync`"
    case .memoryAlarm: "Raises the memory alarm, which blocks publishers on all nodes"
    case .diskAlarm: "Raises the disk alarm, which blocks publishers on all nodes"
    case .wipe:
      "Kills the target and empties its data directory; with `repair: none`, Stoat does not help "
        + "it to rejoin"
    case .addMember: "Adds the target's replica of every quorum queue and stream"
    case .removeMember: "Removes the target's replica of every quorum queue and stream"
    case .replaceNode: "Removes the target from the cluster, erases it, and joins it again"
    case .drain: "Enters maintenance mode"
    case .revive: "Leaves maintenance mode"
    case .enableFeatureFlags:
      "Enables the stable feature flags permanently; needs an `upgrade` in the scenario"
    case .killForever:
      "Kills the target for the rest of the run; a majority must survive, or the plan or step fails"
    case .resetLinks:
      "Resets the target's connections to other nodes; with `peers: targets`, only those between "
        + "the targets"
    case .cutLink: "Partitions two nodes from each other, such as `[n1, n3]`"
    case .clockJump: "Moves the wall clock by `offset`; `direction` is `forward` or `backward`"
    case .clockStrobe: "Makes and reverts that jump in turn, one change per `period`"
    case .corruptFile:
      "Kills the target and does `damage` (`flip`, `truncate`) to `files` (`log`, `segment`, "
        + "`snapshot`)"
    case .killProgram: "Sends SIGKILL to a `program` of `--app`, and starts it after `downtime`"
    case .stopProgram: "Does the same with SIGTERM, followed by SIGKILL after 10 s"
    case .pauseProgram: "Sends SIGSTOP to a `program` of `--app`, and SIGCONT after `downtime`"
    case .crashLeader: "Kills the Erlang process of one quorum queue's leader on the target"
    case .crashMember: "Kills the process of one quorum queue's follower"
    case .crashLogWriter: "Kills `ra_log_wal`, which writes the log of all quorum queues"
    case .crashSegmentWriter: "Kills `ra_log_segment_writer`, which also restarts the log writer"
    case .crashStreamWriter: "Kills the writer of one stream"
    case .crashCoordinator: "Kills the target's member of the stream coordinator"
    case .crashChannel: "Kills one channel, which closes its connection"
    case .holdAtCall: "Suspends a caller of `function` for `hold-for`; more during `repeat-for`"
    case .crashAtCall: "Kills the first process that calls `function` within `timeout`"
    case .killAtCall: "Suspends the first caller of `function`, and sends SIGKILL to its node"
    case .checkpoint: "Makes quorum queues prepare a snapshot, and rolls the log over; RabbitMQ 4"
    case .protocolFaults: "Fails each program of `--app`, or one `program`, at protocol `points`"
    case .storm: "Injects faults into each quorum queue inside the nodes, `for` a time; from 4.2 on"
    }
  }
}

extension FaultForm {
  fileprivate static let isolate: Self =
    .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions) { .partition(.isolate($0)) }
    .with(.confinedToTarget)
  fileprivate static let bridge: Self =
    .aimed(.part, nodes: 3, endedBy: .heal, tries: .partitions) { .partition(.bridge($0)) }
  fileprivate static let ring: Self =
    .whole(.partition(.ring), nodes: 4, endedBy: .heal, tries: .partitions)
  fileprivate static let oneWay: Self =
    .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions, .oneWayCuts) {
      .partition(.oneWay($0, onlyStream: false))
    }
  fileprivate static let oneWayStream: Self =
    .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions, .oneWayCuts) {
      .partition(.oneWay($0, onlyStream: true))
    }
  fileprivate static let cutClients: Self =
    .aimed(endedBy: .heal, tries: .lostClients) { .cutClients($0) }
  fileprivate static let slowLinks: Self =
    .aimed(.part, with: .conditions, nodes: 2, endedBy: .heal, tries: .slowLinks) {
      .slowLinks($0, $1)
    }
  fileprivate static let heal: Self = .healing { .heal($0) }
  fileprivate static let resetClients: Self = .aimed(tries: .lostClients) { .resetClients($0) }
  fileprivate static let kill: Self = .aimed(endedBy: .start, tries: .kills) { .kill($0) }
    .with(.killsProcess)
  fileprivate static let killHost: Self =
    .aimed(endedBy: .start, tries: .kills) { .killHost($0) }
    .with(.killsProcess, .resemblesPartition)
  fileprivate static let stop: Self = .aimed(endedBy: .start) { .stop($0) }
  fileprivate static let start: Self =
    .aimed(isRestoring: true, tries: .restarts) { .start($0) }
    .with(.startsNode)
  fileprivate static let restart: Self = .aimed(tries: .restarts) { .restart($0) }
    .with(.startsNode)
  fileprivate static let upgrade: Self = .aimed(tries: .restarts, .upgrades) { .upgrade($0) }
    .with(.startsNode, .irreversible)
  fileprivate static let pause: Self = .aimed(endedBy: .resume, tries: .pauses) { .pause($0) }
    .with(.confinedToTarget)
  fileprivate static let resume: Self = .aimed(isRestoring: true) { .resume($0) }
    .with(.confinedToTarget, .resemblesPartition)
  fileprivate static let setMirroring: Self =
    .whole(with: .mirroring, queues: [.mirrored], tries: .changes) { .setMirroring($0) }
    .with(.administrative)
  fileprivate static let synchronise: Self = .whole(.synchronise, queues: [.mirrored])
    .with(.administrative)
  fileprivate static let transferLeader: Self =
    .aimed(.one, with: .queues, tries: .changes) { .transferLeader($1, $0) }
    .with(.administrative)
  fileprivate static let powerLoss: Self =
    .configurable(endedBy: .start, tries: .kills, .powerLoss) { .powerLoss($0, $1) }
    .option(.unsynced)
    .with(.killsProcess, .resemblesPartition, .needsFileSystem, .undoneAutomatically)
  fileprivate static let slowDisk: Self =
    .configurable(endedBy: .heal, tries: .diskFaults) { .slowDisk($0, $1) }
    .option(.syncDelay).option(.writeDelay)
    .with(.needsFileSystem, .undoneAutomatically)
  fileprivate static let diskFull: Self =
    .aimed(endedBy: .heal, tries: .diskFaults) { .diskFull($0) }
    .with(.needsFileSystem, .damagesDisk, .undoneAutomatically)
  fileprivate static let diskError: Self =
    .configurable(endedBy: .heal, tries: .diskFaults) { .diskError($0, $1) }
    .option(.operations)
    .with(.needsFileSystem, .damagesDisk, .undoneAutomatically)
  fileprivate static let memoryAlarm: Self =
    .aimed(endedBy: .heal, tries: .alarms) { .memoryAlarm($0) }
    .with(.administrative, .undoneAutomatically)
  fileprivate static let diskAlarm: Self =
    .aimed(endedBy: .heal, tries: .alarms) { .diskAlarm($0) }
    .with(.administrative, .undoneAutomatically)
  fileprivate static let wipe: Self =
    .configurable(.part, nodes: 2, endedBy: .start, tries: .kills, .diskFaults) { .wipe($0, $1) }
    .option(.repair)
    .with(.killsProcess, .damagesDisk, .destroysData, .undoneAutomatically, .irreversible)
  fileprivate static let addMember: Self =
    .aimed(.one, nodes: 2, queues: [.quorum], tries: .operatorActions) { .addMember($0) }
    .with(.administrative, .changesMembers)
  fileprivate static let removeMember: Self =
    .aimed(.one, nodes: 2, queues: [.quorum], tries: .operatorActions) { .removeMember($0) }
    .with(.changesMembers, .stopsReplicas, .undoneAutomatically)
  fileprivate static let replaceNode: Self =
    .aimed(.one, nodes: 2, tries: .operatorActions) { .replaceNode($0) }
    .with(.killsProcess, .startsNode, .destroysData, .undoneAutomatically, .irreversible)
  fileprivate static let drain: Self =
    .aimed(endedBy: .revive, tries: .operatorActions) { .drain($0) }
    .with(.confinedToTarget, .stopsReplicas, .undoneAutomatically)
  fileprivate static let revive: Self = .aimed(isRestoring: true) { .revive($0) }
    .with(.administrative, .confinedToTarget)
  fileprivate static let enableFeatureFlags: Self =
    .whole(.enableFeatureFlags, tries: .operatorActions)
    .with(.administrative, .irreversible)
  fileprivate static let checkpoint: Self = .aimed(queues: [.quorum]) { .checkpoint($0) }
    .with(.needsRabbitMQ, .administrative)
  fileprivate static let killForever: Self =
    .aimed(.part, nodes: 2, tries: .kills) { .killForever($0) }
    .with(.killsProcess, .resemblesPartition, .permanent, .destroysData, .irreversible)
  fileprivate static let resetLinks: Self =
    .configurable(nodes: 2, tries: .partitions) { .resetLinks($0, $1) }
    .option(.peers)
  fileprivate static let cutLink: Self =
    .aimed(.pair, nodes: 2, endedBy: .heal, tries: .partitions) { .cutLink($0) }
    .with(.undoneAutomatically)
  fileprivate static let clockJump: Self =
    .configurable(endedBy: .heal, tries: .clocks) { .clockJump($0, $1) }
    .option(.offset).option(.direction)
    .with(.needsRabbitMQ, .undoneAutomatically, .irreversible)
  fileprivate static let clockStrobe: Self =
    .configurable(endedBy: .heal, tries: .clocks) { .clockStrobe($0, $1) }
    .option(.offset).option(.direction).option(.period)
    .with(.needsRabbitMQ, .undoneAutomatically, .irreversible)
  fileprivate static let corruptFile: Self =
    .configurable(endedBy: .start, tries: .kills, .diskFaults) { .corruptFile($0, $1) }
    .option(.files).option(.damage)
    .with(
      .needsRabbitMQ, .killsProcess, .damagesDisk, .destroysData, .undoneAutomatically,
      .irreversible)
}
