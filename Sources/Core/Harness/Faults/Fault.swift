package import Operations

/// What a fault does. Each has a name, which plans, histories and reports use.
package enum Fault: Hashable, Sendable {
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
  case wipe(FaultTarget, FaultOptions = FaultOptions())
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
  case resetLinks(FaultTarget, FaultOptions = FaultOptions())
  /// Cut the link between the two nodes of the target, in both directions.
  case cutLink(FaultTarget)
  /// Move the target's wall clock until it is healed.
  case clockJump(FaultTarget, FaultOptions)
  /// Move the target's wall clock back and forth until it is healed.
  case clockStrobe(FaultTarget, FaultOptions)
  /// Kill the target and damage some of its files.
  case corruptFile(FaultTarget, FaultOptions)
  /// Interrupt a program of an application, counted from 1, and bring it back.
  case program(ProgramFault, number: Int, FaultOptions)
  /// Kill one Erlang process inside the target.
  case crash(ErlangProcess, FaultTarget)
  /// Wait until a process of the target calls a function, and act on it or on its node.
  case atCall(FailpointAction, FaultTarget, ErlangFunction, FaultOptions)
  /// Make the target's replicas of quorum queues write a checkpoint.
  case checkpoint(FaultTarget)
  /// Fail one program of an application, or all, at protocol points.
  case protocolFaults(number: Int?, FaultOptions)
  /// Inject many short faults into each quorum queue, inside the nodes.
  case storm(FaultOptions)

  /// The name in plans, histories and reports.
  package var name: String { kind.rawValue }

  /// What kind of fault it is.
  package var kind: FaultKind { parts.kind }

  /// What it is aimed at; nil for a fault that concerns the whole cluster.
  package var target: FaultTarget? { parts.target }

  /// What it takes besides a target.
  package var parameter: FaultParameter? { parts.parameter }

  /// The values of the options that its row declares.
  package var options: FaultOptions {
    switch self {
    case .powerLoss(_, let options), .slowDisk(_, let options), .diskError(_, let options),
      .clockJump(_, let options), .clockStrobe(_, let options), .corruptFile(_, let options),
      .wipe(_, let options), .resetLinks(_, let options), .program(_, _, let options),
      .atCall(_, _, _, let options), .protocolFaults(_, let options), .storm(let options):
      options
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
    case .wipe(let target, _): (.wipe, target, nil)
    case .addMember(let target): (.addMember, target, nil)
    case .removeMember(let target): (.removeMember, target, nil)
    case .replaceNode(let target): (.replaceNode, target, nil)
    case .drain(let target): (.drain, target, nil)
    case .revive(let target): (.revive, target, nil)
    case .enableFeatureFlags: (.enableFeatureFlags, nil, nil)
    case .killForever(let target): (.killForever, target, nil)
    case .resetLinks(let target, _): (.resetLinks, target, nil)
    case .cutLink(let target): (.cutLink, target, nil)
    case .clockJump(let target, _): (.clockJump, target, nil)
    case .clockStrobe(let target, _): (.clockStrobe, target, nil)
    case .corruptFile(let target, _): (.corruptFile, target, nil)
    case .program(.kill, let number, _): (.killProgram, nil, .program(number))
    case .program(.stop, let number, _): (.stopProgram, nil, .program(number))
    case .program(.pause, let number, _): (.pauseProgram, nil, .program(number))
    case .protocolFaults(let number, _): (.protocolFaults, nil, number.map { .program($0) })
    case .storm: (.storm, nil, nil)
    case .checkpoint(let target): (.checkpoint, target, nil)
    case .crash(let process, let target): (process.fault, target, nil)
    case .atCall(let action, let target, let function, _):
      (action.fault, target, .function(function))
    }
  }
}

/// How a partition cuts the links between nodes.
public enum PartitionOf<QueueKind: QueueKindProtocol>: Hashable, Sendable {
  /// The target on one side, all other nodes on the other.
  case isolate(FaultTargetOf<QueueKind>)
  /// Two halves that do not see each other, and the target, which sees both.
  case bridge(FaultTargetOf<QueueKind>)
  /// Every node sees a majority, and no two nodes see the same one; needs at least four nodes.
  case ring
  /// Nothing passes from the target to the other nodes; the way back is cut too within 0.2 s, as
  /// missing acknowledgements do to TCP, unless only the stream is to be cut.
  case oneWay(FaultTargetOf<QueueKind>, onlyStream: Bool)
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

/// What Stoat does for a wiped node.
package enum WipeRepair: String, Hashable, Sendable, CaseIterable {
  /// The operator's steps that bring it back into the cluster and its queues.
  case rejoin
  /// Nothing but starting it.
  case omitted = "none"
}

extension FaultOptionKey where Value == WipeRepair {
  package static var repair: Self {
    .choice(
      "repair", default: .rejoin,
      "Whether Stoat helps a wiped node to rejoin the cluster and its queues (default: rejoin).")
  }
}

/// Whose connections to the targets `reset-links` resets.
package enum ResetPeers: String, Hashable, Sendable, CaseIterable {
  case all, targets
}

extension FaultOptionKey where Value == ResetPeers {
  package static var peers: Self {
    .choice(
      "peers", default: .all,
      "Reset the connections to all nodes, or only those between the targets (default: all).")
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
