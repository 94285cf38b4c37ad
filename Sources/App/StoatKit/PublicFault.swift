public import Harness
public import Operations

/// What a fault does. Like `FaultKind`, it gains no cases.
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
  public var name: String { planned.name }

  /// What kind of fault it is.
  public var kind: FaultKind {
    guard let kind = FaultKind(rawValue: name) else { preconditionFailure("each fault has a kind") }
    return kind
  }

  /// What it is aimed at; nil for a fault that concerns the whole cluster.
  public var target: FaultTarget? { planned.target?.released }

  fileprivate var planned: Harness.Fault {
    switch self {
    case .partition(let partition): .partition(partition.map(\.planned))
    case .cutClients(let target): .cutClients(target.planned)
    case .slowLinks(let target, let conditions): .slowLinks(target.planned, conditions)
    case .heal(let step): .heal(step)
    case .resetClients(let target): .resetClients(target.planned)
    case .kill(let target): .kill(target.planned)
    case .killHost(let target): .killHost(target.planned)
    case .stop(let target): .stop(target.planned)
    case .start(let target): .start(target.planned)
    case .restart(let target): .restart(target.planned)
    case .upgrade(let target): .upgrade(target.planned)
    case .pause(let target): .pause(target.planned)
    case .resume(let target): .resume(target.planned)
    case .setMirroring(let mirroring): .setMirroring(mirroring)
    case .synchronise: .synchronise
    case .transferLeader(let kind, let target): .transferLeader(kind.planned, target.planned)
    case .powerLoss(let target, let options): .powerLoss(target.planned, options)
    case .slowDisk(let target, let options): .slowDisk(target.planned, options)
    case .diskFull(let target): .diskFull(target.planned)
    case .diskError(let target, let options): .diskError(target.planned, options)
    case .memoryAlarm(let target): .memoryAlarm(target.planned)
    case .diskAlarm(let target): .diskAlarm(target.planned)
    case .wipe(let target): .wipe(target.planned)
    case .addMember(let target): .addMember(target.planned)
    case .removeMember(let target): .removeMember(target.planned)
    case .replaceNode(let target): .replaceNode(target.planned)
    case .drain(let target): .drain(target.planned)
    case .revive(let target): .revive(target.planned)
    case .enableFeatureFlags: .enableFeatureFlags
    case .killForever(let target): .killForever(target.planned)
    case .resetLinks(let target): .resetLinks(target.planned)
    case .cutLink(let target): .cutLink(target.planned)
    }
  }

  fileprivate init(_ planned: Harness.Fault) {
    switch planned {
    case .partition(let partition): self = .partition(partition.map(QueueKind.init))
    case .cutClients(let target): self = .cutClients(target.released)
    case .slowLinks(let target, let conditions): self = .slowLinks(target.released, conditions)
    case .heal(let step): self = .heal(step)
    case .resetClients(let target): self = .resetClients(target.released)
    case .kill(let target): self = .kill(target.released)
    case .killHost(let target): self = .killHost(target.released)
    case .stop(let target): self = .stop(target.released)
    case .start(let target): self = .start(target.released)
    case .restart(let target): self = .restart(target.released)
    case .upgrade(let target): self = .upgrade(target.released)
    case .pause(let target): self = .pause(target.released)
    case .resume(let target): self = .resume(target.released)
    case .setMirroring(let mirroring): self = .setMirroring(mirroring)
    case .synchronise: self = .synchronise
    case .transferLeader(let kind, let target):
      self = .transferLeader(QueueKind(kind), target.released)
    case .powerLoss(let target, let options): self = .powerLoss(target.released, options)
    case .slowDisk(let target, let options): self = .slowDisk(target.released, options)
    case .diskFull(let target): self = .diskFull(target.released)
    case .diskError(let target, let options): self = .diskError(target.released, options)
    case .memoryAlarm(let target): self = .memoryAlarm(target.released)
    case .diskAlarm(let target): self = .diskAlarm(target.released)
    case .wipe(let target, _): self = .wipe(target.released)
    case .addMember(let target): self = .addMember(target.released)
    case .removeMember(let target): self = .removeMember(target.released)
    case .replaceNode(let target): self = .replaceNode(target.released)
    case .drain(let target): self = .drain(target.released)
    case .revive(let target): self = .revive(target.released)
    case .enableFeatureFlags: self = .enableFeatureFlags
    case .killForever(let target): self = .killForever(target.released)
    case .resetLinks(let target, _): self = .resetLinks(target.released)
    case .cutLink(let target): self = .cutLink(target.released)
    case .clockJump(let target, _), .clockStrobe(let target, _):
      self = .slowLinks(target.released, LinkConditions())
    case .corruptFile(let target, _): self = .wipe(target.released)
    case .program, .protocolFaults: self = .resetClients(.all)
    case .crash(.channel, let target): self = .resetClients(target.released)
    case .crash(_, let target), .atCall(.crash, let target, _, _): self = .restart(target.released)
    case .atCall(.hold, let target, _, _), .checkpoint(let target):
      self = .slowLinks(target.released, LinkConditions())
    case .storm: self = .restart(.all)
    case .atCall(.kill, let target, _, _): self = .kill(target.released)
    }
  }
}

extension FaultStep {
  /// What it does. `corrupt-file` appears as `wipe`, a clock fault, `checkpoint` and
  /// `hold-at-call` as `slowLinks` without conditions, a program's fault and `crash-channel` as
  /// `resetClients`, `storm` and the other crashes inside a node as `restart`, and `kill-at-call`
  /// as `kill`; `faultName` tells them apart.
  public var fault: Fault {
    get { Fault(plannedFault) }
    set { plannedFault = newValue.planned }
  }

  /// The name of its fault in plans, histories and reports.
  public var faultName: String { plannedFault.name }

  /// A step of a schedule.
  public init(
    id: FaultID, trigger: Trigger, fault: Fault, isOptional: Bool = false,
    armedFrom: TriggerStart? = nil
  ) {
    self.init(
      id: id, trigger: trigger.map(\.planned), fault: fault.planned, isOptional: isOptional,
      armedFrom: armedFrom)
  }

  /// A step at a time from the beginning of the load phase.
  public init(id: FaultID, at: Duration, fault: Fault) {
    self.init(id: id, at: at, fault: fault.planned)
  }
}

extension FaultTarget {
  fileprivate var planned: Harness.FaultTarget { map(\.planned) }
}

extension Harness.FaultTarget {
  fileprivate var released: FaultTarget { map(StoatKit.QueueKind.init) }
}
