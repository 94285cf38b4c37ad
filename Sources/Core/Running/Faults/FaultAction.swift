import Environment
import Harness
import Operations
import SystemControl

/// How one fault is injected, verified and undone, and when an optional step with it applies. What
/// it can do to a cluster is in its row of `FaultKind.form`.
///
/// Each `obstacle` is the reason why the fault does not apply, or nil.
protocol FaultAction: Sendable {
  /// The step that it carries out.
  var step: ActiveStep { get }
  /// The state that a target must be in.
  var requirement: NodeRequirement { get }
  /// Whether its rules read the state of every queue. A fault that `removesReplica` always may.
  var dependsOnQueues: Bool { get }

  /// Asks the system for what its rules need besides a `ClusterSnapshot`.
  mutating func inspect() async
  /// The obstacle on one node that meets the `requirement`.
  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String?
  /// The obstacle to hitting these nodes together.
  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String?
  /// Why it would change nothing. Unlike an obstacle, this does not steer the choice of a target.
  func redundancy(on targets: [NodeID], in snapshot: ClusterSnapshot) async -> String?
  /// The queues that it would change; nil if it does not select among queues.
  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]?
  /// Injects the fault and returns its verification. A fault that `heal` ends first imposes its
  /// effect on the `state`: with an undo, except for link faults, which `Heal` lifts together.
  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification
}

extension FaultAction {
  var cluster: FaultedCluster { step.cluster }
  var state: FaultState { step.state }
  var requirement: NodeRequirement { .anyState }
  var dependsOnQueues: Bool { false }

  func inspect() async {}
  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String? { nil }
  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? { nil }
  func redundancy(on targets: [NodeID], in snapshot: ClusterSnapshot) async -> String? { nil }
  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]? { nil }
}

extension ActiveStep {
  /// Each file in Actions implements the faults of one capability.
  var action: any FaultAction {
    switch fault {
    case .partition, .cutLink, .cutClients: CutLinks(step: self)
    case .slowLinks(_, let conditions):
      SlowLinks(step: self, conditions: conditions)
    case .resetClients: ResetClients(step: self)
    case .resetLinks(_, let options): ResetLinks(step: self, peers: options[.peers])
    case .heal(let earlier): Heal(step: self, healed: earlier)
    case .kill: Kill(step: self)
    case .killHost: KillHost(step: self)
    case .killForever: KillForever(step: self)
    case .stop: Stop(step: self)
    case .start: Start(step: self)
    case .restart: Restart(step: self)
    case .pause: Pause(step: self, isPaused: true)
    case .resume: Pause(step: self, isPaused: false)
    case .upgrade: Upgrade(step: self)
    case .powerLoss(_, let options):
      PowerLoss(step: self, unsynced: options[.unsynced])
    case .slowDisk, .diskFull, .diskError: DegradeDisks(step: self)
    case .wipe(_, let options): Wipe(step: self, repair: options[.repair])
    case .corruptFile: CorruptFiles(step: self)
    case .setMirroring(let mirroring): SetMirroring(step: self, mirroring: mirroring)
    case .synchronise: Synchronise(step: self)
    case .transferLeader(let kind, _): TransferLeader(step: self, kind: kind)
    case .addMember: ChangeMembership(step: self, isMember: true)
    case .removeMember: ChangeMembership(step: self, isMember: false)
    case .replaceNode: ReplaceNode(step: self)
    case .memoryAlarm: RaiseAlarm(step: self, alarm: .memory)
    case .diskAlarm: RaiseAlarm(step: self, alarm: .disk)
    case .drain: SetMaintenance(step: self, isDrained: true)
    case .revive: SetMaintenance(step: self, isDrained: false)
    case .enableFeatureFlags: EnableFeatureFlags(step: self)
    case .clockJump, .clockStrobe:
      SkewClocks(step: self, skew: fault.clockSkew ?? ClockSkew())
    case .program(let fault, let number, _):
      InterruptProgram(step: self, fault: fault, number: number)
    case .protocolFaults: FailAtProtocolPoints(step: self)
    case .crash(let process, _): CrashProcess(step: self, process: process)
    case .atCall: ActAtCall(step: self)
    case .checkpoint: Checkpoint(step: self)
    case .storm: Storm(step: self)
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
