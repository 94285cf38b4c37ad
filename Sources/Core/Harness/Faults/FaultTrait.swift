/// A property of a kind of fault.
package enum FaultTrait: Hashable, Sendable {
  /// It kills the target's process.
  case killsProcess
  /// It starts the target's process.
  case startsNode
  /// The target's disk fails or is erased, so its node or queues may crash and need an operator.
  case damagesDisk
  /// It neither stops nor starts a process, and still affects no node but the target.
  case confinedToTarget
  /// Mnesia may take the target's absence or return for a partition.
  case resemblesPartition
  /// It adds or removes members of quorum queues.
  case changesMembers
  /// It is a request to the broker that stops no node and no connection between nodes.
  case administrative
  /// It stops queue replicas on a target that keeps running.
  case stopsReplicas
  /// It needs the fault-injecting file system.
  case needsFileSystem
  /// The embedded broker and the simulator do not have it.
  case needsRabbitMQ
  /// Nothing ends it.
  case permanent
  /// The target's data is erased, or never available again.
  case destroysData
  /// The run undoes it before recovery if no step has.
  case undoneAutomatically
  /// The cluster cannot be reused for another run.
  case irreversible
  /// It is aimed at a program of an application, and at no node.
  case interruptsProgram
  /// It kills one process inside a node that keeps running.
  case killsErlangProcess
  /// It is a failpoint: it begins when a process calls a function.
  case waitsForCall
}

// Checkers, generators and reports ask these questions instead of listing kinds, so a new kind gets
// its answers from its row.
extension FaultKind {
  package func has(_ trait: FaultTrait) -> Bool { form.traits.contains(trait) }
  private func tries(anyOf troubles: Trouble...) -> Bool {
    form.tries.contains(where: troubles.contains)
  }

  package var isPermanent: Bool { has(.permanent) }
  package var killsProcess: Bool { has(.killsProcess) }
  package var startsNode: Bool { has(.startsNode) }
  package var needsFaultFileSystem: Bool { has(.needsFileSystem) }
  package var destroysData: Bool { has(.destroysData) }
  package var damagesDisk: Bool { has(.damagesDisk) }
  package var isUndoneAutomatically: Bool { has(.undoneAutomatically) }
  package var changesClusterForGood: Bool { has(.irreversible) }

  // MARK: Processes

  /// Whether it kills the target, or shuts it down until another step starts it.
  package var stopsNode: Bool { killsProcess || endedBy == .start }
  /// Whether it kills the target and leaves its data.
  package var isCrash: Bool { killsProcess && !destroysData }
  /// Whether it stops, restarts or pauses the target, which stays a member of the cluster.
  package var interruptsNode: Bool {
    !isRestoring && (endedBy == .start || tries(anyOf: .kills, .restarts, .pauses))
  }
  /// Whether it takes its targets out of service and leaves the other nodes connected.
  package var isConfinedToTarget: Bool { has(.confinedToTarget) || stopsNode || startsNode }
  /// Whether it changes a node's process or role, so that two of them on one node would collide.
  package var operatesOnNode: Bool {
    endedBy != .heal && !tries(anyOf: .partitions, .lostClients) && !staysInsideNode
  }
  /// Whether it kills or suspends single processes of a node that keeps running.
  package var staysInsideNode: Bool {
    has(.killsErlangProcess) || self == .holdAtCall || self == .checkpoint
  }
  /// Whether it does that, and cannot kill the process of a classic or mirrored queue.
  package var sparesClassicProcesses: Bool { staysInsideNode && self != .crashAtCall }
  /// Whether the target's queue processes may end without a graceful shutdown of the node.
  package var mayStopQueues: Bool { killsProcess || damagesDisk || has(.stopsReplicas) }

  /// Whether injecting it waits for no node, unlike a boot or a command to the broker.
  package var actsAtOnce: Bool { mayDisconnectPeers || isCrash || self == .resume }

  // MARK: Data

  /// Whether the target comes back without its data.
  package var erasesData: Bool { destroysData && !isPermanent }
  /// Whether it erases the target without telling the cluster.
  package var leavesBlankNode: Bool { destroysData && damagesDisk }
  /// Whether it destroys a replica or takes it out of its queue.
  package var removesReplica: Bool { destroysData || (has(.changesMembers) && has(.stopsReplicas)) }

  // MARK: Connections

  package var affectsOnlyClients: Bool { form.tries == [.lostClients] }
  /// Whether Stoat can inject it without access to the nodes.
  package var needsOnlyClientLinks: Bool {
    (affectsOnlyClients && !has(.interruptsProgram) && !has(.killsErlangProcess)) || self == .heal
  }
  /// Whether it cuts running nodes off from each other.
  package var disconnectsPeers: Bool { tries(anyOf: .partitions, .pauses) }
  /// Whether it does that, or slows links so that peers may time out.
  package var mayDisconnectPeers: Bool { disconnectsPeers || tries(anyOf: .slowLinks) }
  /// Whether two running nodes can end up disconnected, even as a side effect.
  package var maySplitCluster: Bool {
    mayDisconnectPeers || erasesData || tries(anyOf: .diskFaults)
  }
  /// Whether it can stop a node or a replica, or separate nodes from each other.
  package var stopsOrSeparatesNodes: Bool {
    mayStopQueues || interruptsNode || disconnectsPeers || self == .setMirroring
  }
  /// Whether it does that to classic and mirrored queues.
  package var disturbsClassicQueues: Bool { stopsOrSeparatesNodes && !sparesClassicProcesses }
}
