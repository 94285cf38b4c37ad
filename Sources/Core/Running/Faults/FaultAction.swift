import Environment
import Harness
import Operations

/// Looks for the effect of a fault.
typealias Proof = @Sendable () async -> Sighting

/// How one fault is injected, verified and undone, and when an optional step with it applies. What
/// it can do to a cluster is in its row of `FaultKind.form`.
///
/// Each `obstacle` is the reason why the fault does not apply, or nil.
protocol FaultAction: Sendable {
  /// The system and the state that the steps share.
  var context: FaultContext { get }
  /// The state that a target must be in.
  var requirement: NodeRequirement { get }
  /// Whether its rules read the state of every queue. A fault that `removesReplica` always may.
  var dependsOnQueues: Bool { get }

  /// Asks the system for what its rules need besides a `ClusterSnapshot`.
  mutating func inspect() async
  /// The obstacle on one node that meets the `requirement`.
  func obstacle(on node: ClusterSnapshot.Node, in cluster: ClusterSnapshot) -> String?
  /// The obstacle to hitting these nodes together.
  func obstacle(onAll targets: [NodeID], in cluster: ClusterSnapshot) -> String?
  /// Why it would change nothing. Unlike an obstacle, this does not steer the choice of a target.
  func redundancy(on targets: [NodeID], in cluster: ClusterSnapshot) async -> String?
  /// The queues that it would change; nil if it does not select among queues.
  func affectedQueues(of targets: [NodeID], in cluster: ClusterSnapshot) -> [QueuePlan]?
  /// Injects the fault and returns its verification. A fault that `heal` ends first registers its
  /// undo, or its links, on the context's `board`.
  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof
}

extension FaultAction {
  var requirement: NodeRequirement { .anyState }
  var dependsOnQueues: Bool { false }

  func inspect() async {}
  func obstacle(on node: ClusterSnapshot.Node, in cluster: ClusterSnapshot) -> String? { nil }
  func obstacle(onAll targets: [NodeID], in cluster: ClusterSnapshot) -> String? { nil }
  func redundancy(on targets: [NodeID], in cluster: ClusterSnapshot) async -> String? { nil }
  func affectedQueues(of targets: [NodeID], in cluster: ClusterSnapshot) -> [QueuePlan]? { nil }
}

extension FaultStep {
  /// Each file in Actions implements the faults of one capability.
  func action(in context: FaultContext) -> any FaultAction {
    switch fault {
    case .partition, .cutLink, .cutClients: CutLinks(context: context, step: self)
    case .slowLinks(_, let conditions):
      SlowLinks(context: context, step: self, conditions: conditions)
    case .resetClients: ResetClients(context: context)
    case .resetLinks(_, let options): ResetLinks(context: context, peers: options[.peers])
    case .heal(let earlier): Heal(context: context, step: earlier)
    case .kill: Kill(context: context)
    case .killHost: KillHost(context: context)
    case .killForever: KillForever(context: context)
    case .stop: Stop(context: context)
    case .start: Start(context: context)
    case .restart: Restart(context: context)
    case .pause: Pause(context: context, isPaused: true)
    case .resume: Pause(context: context, isPaused: false)
    case .upgrade: Upgrade(context: context)
    case .powerLoss(_, let options):
      PowerLoss(context: context, step: self, unsynced: options[.unsynced])
    case .slowDisk, .diskFull, .diskError: DegradeDisks(context: context, step: self)
    case .wipe(_, let options): Wipe(context: context, repair: options[.repair])
    case .corruptFile: CorruptFiles(context: context, step: self)
    case .setMirroring(let mirroring): SetMirroring(context: context, mirroring: mirroring)
    case .synchronise: Synchronise(context: context)
    case .transferLeader(let kind, _): TransferLeader(context: context, kind: kind)
    case .addMember: ChangeMembership(context: context, isMember: true)
    case .removeMember: ChangeMembership(context: context, isMember: false)
    case .replaceNode: ReplaceNode(context: context)
    case .memoryAlarm: RaiseAlarm(context: context, step: id, alarm: .memory)
    case .diskAlarm: RaiseAlarm(context: context, step: id, alarm: .disk)
    case .drain: SetMaintenance(context: context, isDrained: true)
    case .revive: SetMaintenance(context: context, isDrained: false)
    case .enableFeatureFlags: EnableFeatureFlags(context: context)
    case .clockJump, .clockStrobe:
      SkewClocks(context: context, step: id, skew: fault.clockSkew ?? ClockSkew())
    }
  }
}

/// The state in which a node must be for a fault to change it.
enum NodeRequirement: Sendable {
  case anyState, down, paused, notPaused, running
  /// Running or paused.
  case process
  /// Running, and accepting clients.
  case serving

  func obstacle(on node: ClusterSnapshot.Node) -> String? {
    switch (self, node.process) {
    case (.down, .paused), (.down, .running): "\(node.id) is not down"
    case (.paused, .down), (.paused, .running): "\(node.id) is not paused"
    case (.process, .down), (.running, .down), (.serving, .down): "\(node.id) is down"
    case (.notPaused, .paused), (.running, .paused), (.serving, .paused): "\(node.id) is paused"
    case (.serving, .running) where !node.acceptsClients: "\(node.id) serves no clients"
    default: nil
    }
  }
}
