package import Broker
import BrokerAdapter
import ClientLogic
import Environment
package import Harness
package import Operations
import Workloads

/// What a simulated cluster is like.
package struct SimulationSettings: Sendable {
  /// From where all chance comes.
  package var seed: UInt64
  /// How many nodes it has.
  package var nodes: Int
  /// How long another node may be silent before it counts as down.
  package var netTick: Duration
  /// How long a boot may take before it is tried once more.
  package var bootDeadline: Duration
  /// The longest latency of a link, each way.
  package var latency = Duration.milliseconds(1)
  /// The size at which journals begin another file, in bytes: small, so that runs see many.
  package var segmentSize = 256 << 10
  /// How long the logs of groups become, and their messages.
  package var logs = LogLimits()
  /// Whether every other member that is elected under load is not heard by other nodes for a while.
  package var mutesElected = false
  /// The node whose host gets an empty disk whenever it is killed.
  package var diskLoser: NodeID?
  /// The mistakes that nodes make on purpose.
  package var planted: PlantedBugs = []
  /// Whether each step of a Raft member or a queue is checked; see `Invariant.isStepCheck`.
  package var checksSteps = false
  /// Whether invariants are checked. Without them a trap only kills its node, and the run goes on.
  package var checksInvariants = true
  /// Is told every step of every Raft member and queue.
  package var observer: (@Sendable (ObservedStep) -> Void)?
  /// The plan's mirrored queues.
  package let mirroredQueues: [QueuePlan]
  /// The plan's mode if it has mirrored queues, otherwise `ignore`.
  var partitionHandling = NodeConfiguration.PartitionHandling.ignore
  let traffic: Traffic
  /// The queues that receive dead letters, and so may get a message twice.
  let deadLetterQueues: [QueueID]
  /// How the history numbers the messages of bound queues; nil without fan-out.
  let fanOut: FanOutCopies?

  /// See `TestPlan.repeatsRelease`.
  let repeatsRelease: Bool
  let environment: EnvironmentFaults
  /// In bytes.
  var memoryLimit = Int.max
  /// Whether polls and periodic checks are rarer, to save CPU time.
  package let isSparse: Bool
  /// Whether a trap in a node's step is a violation instead of the end of the program.
  var catchesTraps: Bool { checksSteps || !checksInvariants || !planted.isEmpty }
  /// Whether the outcome has a digest.
  package var computesDigest = true

  /// The cluster of a plan, with the plan's simulator settings.
  package init(_ plan: TestPlan) {
    let options = plan.resolvedSimulator
    environment = EnvironmentFaults(plan)
    isSparse = options[.sparse] == 1
    seed = plan.seed
    repeatsRelease = plan.repeatsRelease
    checksSteps = plan.simulator?[.strict] == 1
    nodes = plan.cluster.nodes
    netTick = plan.cluster.netTick
    bootDeadline = plan.cluster.bootDeadline
    mirroredQueues = plan.queues.filter { $0.kind == .mirrored }
    traffic = plan.combinedTraffic(of: [.mirrored])
    deadLetterQueues = plan.queues.compactMap(\.options.deadLetters)
    let hasBindings = plan.queues.contains { $0.options.fanOut != nil }
    fanOut = hasBindings ? FanOutCopies(plan.clients ?? []) : nil
    if !mirroredQueues.isEmpty {
      partitionHandling =
        NodeConfiguration.PartitionHandling(plan.cluster.partitionHandling) ?? .ignore
    }
    apply(options)
  }

  private mutating func apply(_ options: SimulatorOptions) {
    latency = .milliseconds(options[.latency])
    segmentSize = options[.segmentBytes]
    // Peers notice a rollback only once the journal has moved on to other files.
    if environment.diskRollback != nil {
      segmentSize = SimulatorSetting.segmentBytes.allowed.lowerBound
    }
    logs.entriesBeforeSnapshot = options[.snapshotEntries]
    logs.bytesBeforeSnapshot = options[.snapshotBytes]
    logs.entriesBehindSnapshot = options[.retainedEntries]
    logs.entriesOfMessage = options[.appendEntries]
    logs.bytesOfSnapshotPart = options[.snapshotChunkBytes]
    logs.entriesBeforeCatalogueSnapshot = options[.catalogueSnapshotEntries]
    if options[.proposalLimit] > 0 { logs.uncommittedEntries = options[.proposalLimit] }
    if options[.memoryLimit] > 0 { memoryLimit = options[.memoryLimit] }
    mutesElected = environment.mutesLeaders
    diskLoser = environment.diskLoser
  }
}
