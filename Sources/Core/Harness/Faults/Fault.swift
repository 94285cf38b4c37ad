public import Operations

/// What a fault does. Each has a name, which plans, histories and reports use.
public enum Fault: Hashable, Sendable {
  /// Cut links between nodes until they are healed; the clients of each node keep theirs.
  case partition(Partition)
  /// Cut the links between the target and its clients in both directions.
  case cutClients(FaultTarget)
  /// Make every link between the target and the other nodes worse.
  case slowLinks(FaultTarget, LinkConditions)
  /// Undo the link fault, disk fault or alarm of an earlier step, or of all steps.
  case heal(FaultID?)
  /// Reset every client connection of the target, at both ends.
  case resetClients(FaultTarget)
  /// SIGKILL the target's process: what it had handed to the kernel is still sent.
  case kill(FaultTarget)
  /// SIGKILL, with nothing of it on the network any more, as when a host loses power.
  case killHost(FaultTarget)
  /// Ask the target's process to end, and wait until it has.
  case stop(FaultTarget)
  /// Start the target's process again and wait until it serves clients.
  case start(FaultTarget)
  /// Stop, then start.
  case restart(FaultTarget)
  /// Start the target with the next version of its program on the same data: nodes that run are
  /// stopped and started one after another, nodes that do not are started together.
  case upgrade(FaultTarget)
  /// SIGSTOP the target's process.
  case pause(FaultTarget)
  /// SIGCONT the target's process.
  case resume(FaultTarget)
  /// Set the mirroring policy of the mirrored queues.
  case setMirroring(Mirroring)
  /// Ask for the synchronisation of the mirrors of the mirrored queues.
  case synchronise
  /// Make the target lead the queues of a kind.
  case transferLeader(QueueKind, FaultTarget)
  /// Kill the target, then drop or tear the data that it had not synced.
  case powerLoss(FaultTarget, FaultOptions)
  /// Delay the target's syncs, and optionally its writes.
  case slowDisk(FaultTarget, FaultOptions)
  /// Fail the target's writes with ENOSPC.
  case diskFull(FaultTarget)
  /// Fail the target's disk operations with EIO.
  case diskError(FaultTarget, FaultOptions)
  /// Raise a memory alarm on the target.
  case memoryAlarm(FaultTarget)
  /// Raise a free disk space alarm on the target.
  case diskAlarm(FaultTarget)
  /// Kill the target and erase its data directory.
  case wipe(FaultTarget)
  /// Add a replica of every quorum queue on the target.
  case addMember(FaultTarget)
  /// Remove the target's replica of every quorum queue.
  case removeMember(FaultTarget)
  /// Replace the target with an empty node of the same name.
  case replaceNode(FaultTarget)
  /// Put the target into maintenance mode.
  case drain(FaultTarget)
  /// Take the target out of maintenance mode.
  case revive(FaultTarget)
  /// Enable all stable feature flags.
  case enableFeatureFlags
  /// Kill the target and leave it down, even during recovery.
  case killForever(FaultTarget)
  /// Reset the connections between the target and its peers, at both ends.
  case resetLinks(FaultTarget)
  /// Cut the link between the two nodes of the target, in both directions.
  case cutLink(FaultTarget)

  /// The name in plans, histories and reports.
  public var name: String { kind.rawValue }

  /// What kind of fault it is.
  public var kind: FaultKind { parts.kind }

  /// What it is aimed at; nil for a fault that concerns the whole cluster.
  public var target: FaultTarget? { parts.target }

  /// What it takes besides a target.
  package var parameter: FaultParameter? { parts.parameter }

  /// The values of the options that its row declares.
  package var options: FaultOptions {
    switch self {
    case .powerLoss(_, let options), .slowDisk(_, let options), .diskError(_, let options): options
    default: FaultOptions()
    }
  }

  /// What a step of a schedule says about it; `FaultForm.fault` puts it together again.
  private var parts: (kind: FaultKind, target: FaultTarget?, parameter: FaultParameter?) {
    switch self {
    case .partition(.isolate(let target)): (.isolate, target, nil)
    case .partition(.bridge(let target)): (.bridge, target, nil)
    case .partition(.ring): (.ring, .all, nil)
    case .partition(.oneWay(let target, onlyStream: false)): (.oneWay, target, nil)
    case .partition(.oneWay(let target, onlyStream: true)): (.oneWayStream, target, nil)
    case .cutClients(let target): (.cutClients, target, nil)
    case .slowLinks(let target, let conditions): (.slowLinks, target, .conditions(conditions))
    case .heal(let step): (.heal, nil, step.map { .step($0) })
    case .resetClients(let target): (.resetClients, target, nil)
    case .kill(let target): (.kill, target, nil)
    case .killHost(let target): (.killHost, target, nil)
    case .stop(let target): (.stop, target, nil)
    case .start(let target): (.start, target, nil)
    case .restart(let target): (.restart, target, nil)
    case .upgrade(let target): (.upgrade, target, nil)
    case .pause(let target): (.pause, target, nil)
    case .resume(let target): (.resume, target, nil)
    case .setMirroring(let mirroring): (.setMirroring, nil, .mirroring(mirroring))
    case .synchronise: (.synchronise, nil, nil)
    case .transferLeader(let kind, let target): (.transferLeader, target, .queues(kind))
    case .powerLoss(let target, _): (.powerLoss, target, nil)
    case .slowDisk(let target, _): (.slowDisk, target, nil)
    case .diskFull(let target): (.diskFull, target, nil)
    case .diskError(let target, _): (.diskError, target, nil)
    case .memoryAlarm(let target): (.memoryAlarm, target, nil)
    case .diskAlarm(let target): (.diskAlarm, target, nil)
    case .wipe(let target): (.wipe, target, nil)
    case .addMember(let target): (.addMember, target, nil)
    case .removeMember(let target): (.removeMember, target, nil)
    case .replaceNode(let target): (.replaceNode, target, nil)
    case .drain(let target): (.drain, target, nil)
    case .revive(let target): (.revive, target, nil)
    case .enableFeatureFlags: (.enableFeatureFlags, nil, nil)
    case .killForever(let target): (.killForever, target, nil)
    case .resetLinks(let target): (.resetLinks, target, nil)
    case .cutLink(let target): (.cutLink, target, nil)
    }
  }
}

/// How a partition cuts the links between nodes.
public enum Partition: Hashable, Sendable {
  /// The target on one side, all other nodes on the other.
  case isolate(FaultTarget)
  /// Two halves that do not see each other, and the target, which sees both.
  case bridge(FaultTarget)
  /// Every node sees a majority, and no two nodes see the same one; needs at least four nodes.
  case ring
  /// Nothing passes from the target to the other nodes; the way back is cut too within 0.2 s, as
  /// missing acknowledgements do to TCP, unless only the stream is to be cut.
  case oneWay(FaultTarget, onlyStream: Bool)
}

/// The kinds of fault by name.
public enum FaultKind: String, Hashable, Sendable, CaseIterable {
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
  /// A process stands still.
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
}

extension FaultKind {
  /// The table: how each kind of fault is written, what it may be aimed at, and what it means for a
  /// schedule. Plans, scenarios, their schema and the reports read it.
  package var form: FaultForm {
    switch self {
    case .isolate:
      .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions) { .partition(.isolate($0)) }
    case .bridge:
      .aimed(.part, nodes: 3, endedBy: .heal, tries: .partitions) { .partition(.bridge($0)) }
    case .ring: .whole(.partition(.ring), nodes: 4, endedBy: .heal, tries: .partitions)
    case .oneWay:
      .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions, .oneWayCuts) {
        .partition(.oneWay($0, onlyStream: false))
      }
    case .oneWayStream:
      .aimed(.part, nodes: 2, endedBy: .heal, tries: .partitions, .oneWayCuts) {
        .partition(.oneWay($0, onlyStream: true))
      }
    case .cutClients: .aimed(endedBy: .heal, tries: .lostClients) { .cutClients($0) }
    case .slowLinks:
      .aimed(.part, with: .conditions, nodes: 2, endedBy: .heal, tries: .slowLinks) {
        .slowLinks($0, $1)
      }
    case .heal: .healing { .heal($0) }
    case .resetClients: .aimed(tries: .lostClients) { .resetClients($0) }
    case .kill: .aimed(endedBy: .start, tries: .kills) { .kill($0) }.with(.killsProcess)
    case .killHost: .aimed(endedBy: .start, tries: .kills) { .killHost($0) }.with(.killsProcess)
    case .stop: .aimed(endedBy: .start) { .stop($0) }
    case .start: .aimed(isRestoring: true, tries: .restarts) { .start($0) }
    case .restart: .aimed(tries: .restarts) { .restart($0) }
    case .upgrade: .aimed(tries: .restarts, .upgrades) { .upgrade($0) }
    case .pause: .aimed(endedBy: .resume, tries: .pauses) { .pause($0) }
    case .resume: .aimed(isRestoring: true) { .resume($0) }
    case .setMirroring:
      .whole(with: .mirroring, queues: [.mirrored], tries: .changes) { .setMirroring($0) }
    case .synchronise: .whole(.synchronise, queues: [.mirrored])
    case .transferLeader:
      .aimed(.one, with: .queues, tries: .changes) { .transferLeader($1, $0) }
    case .powerLoss:
      .configurable(endedBy: .start, tries: .kills, .powerLoss) { .powerLoss($0, $1) }
        .option(.unsynced).with(.killsProcess, .needsFileSystem)
    case .slowDisk:
      .configurable(endedBy: .heal, tries: .diskFaults) { .slowDisk($0, $1) }
        .option(.syncDelay).option(.writeDelay).with(.needsFileSystem)
    case .diskFull:
      .aimed(endedBy: .heal, tries: .diskFaults) { .diskFull($0) }
        .with(.needsFileSystem, .mayCrashNode)
    case .diskError:
      .configurable(endedBy: .heal, tries: .diskFaults) { .diskError($0, $1) }
        .option(.operations).with(.needsFileSystem, .mayCrashNode)
    case .memoryAlarm: .aimed(endedBy: .heal, tries: .alarms) { .memoryAlarm($0) }
    case .diskAlarm: .aimed(endedBy: .heal, tries: .alarms) { .diskAlarm($0) }
    case .wipe:
      .aimed(.part, nodes: 2, endedBy: .start, tries: .kills, .diskFaults) { .wipe($0) }
        .with(.killsProcess)
    case .addMember:
      .aimed(.one, nodes: 2, queues: [.quorum], tries: .operatorActions) { .addMember($0) }
    case .removeMember:
      .aimed(.one, nodes: 2, queues: [.quorum], tries: .operatorActions) { .removeMember($0) }
        .with(.stopsReplicas)
    case .replaceNode:
      .aimed(.one, nodes: 2, tries: .operatorActions) { .replaceNode($0) }.with(.killsProcess)
    case .drain:
      .aimed(endedBy: .revive, tries: .operatorActions) { .drain($0) }.with(.stopsReplicas)
    case .revive: .aimed(isRestoring: true) { .revive($0) }
    case .enableFeatureFlags: .whole(.enableFeatureFlags, tries: .operatorActions)
    case .killForever:
      .aimed(.part, nodes: 2, tries: .kills) { .killForever($0) }.with(.killsProcess, .permanent)
    case .resetLinks: .aimed(nodes: 2, tries: .partitions) { .resetLinks($0) }
    case .cutLink: .aimed(.pair, nodes: 2, endedBy: .heal, tries: .partitions) { .cutLink($0) }
    }
  }

  /// Whether it is there to end another fault, rather than to do harm.
  public var isRestoring: Bool { form.isRestoring }

  /// Whether it stays in force: until another step ends it, or permanently.
  public var lasts: Bool { endedBy != nil || isPermanent }

  /// What ends it; nil if it is over at once or permanent.
  public var endedBy: FaultKind? { form.endedBy }

  /// Whether nothing ends it, not even the recovery phase.
  package var isPermanent: Bool { form.traits.contains(.permanent) }

  /// Whether it kills the target's process.
  package var killsProcess: Bool { form.traits.contains(.killsProcess) }

  /// Whether the data directories must be on the fault-injecting file system.
  package var needsFaultFileSystem: Bool { form.traits.contains(.needsFileSystem) }

  /// Whether the target's queue processes may end without a graceful shutdown of the node.
  package var mayStopQueues: Bool {
    !form.traits.isDisjoint(with: [.killsProcess, .mayCrashNode, .stopsReplicas])
  }
}

/// What a power loss does to data that was written but not synced.
public enum UnsyncedData: String, Hashable, Sendable, CaseIterable {
  /// All of it is lost.
  case drop
  /// Only a part of it reaches the disk.
  case tear
}

/// A file operation that `disk-error` can fail.
public enum DiskOperation: String, Hashable, Sendable, CaseIterable {
  /// Reading a file.
  case read
  /// Writing a file.
  case write
  /// `fsync` and `fdatasync`.
  case sync
}

extension FaultOptionKey where Value == UnsyncedData {
  /// What `power-loss` does to unsynced data.
  public static var unsynced: Self {
    .choice("unsynced", default: .drop, "What power-loss does to unsynced data (default: drop).")
  }
}

extension FaultOptionKey where Value == Duration {
  /// What `slow-disk` adds to each sync.
  public static var syncDelay: Self {
    .duration(
      "sync-delay", default: .milliseconds(200), "The delay of each sync (default: 200ms).")
  }

  /// What `slow-disk` adds to each write.
  public static var writeDelay: Self {
    .duration("write-delay", default: .zero, "The delay of each write (default: none).")
  }
}

extension FaultOptionKey where Value == [DiskOperation] {
  /// The operations that `disk-error` fails.
  public static var operations: Self {
    .choices(
      "operations", default: [DiskOperation.write, .sync],
      "The operations that fail (default: write and sync).")
  }
}
