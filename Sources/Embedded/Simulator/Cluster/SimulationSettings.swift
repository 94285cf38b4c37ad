package import Broker
import BrokerAdapter
import Environment
package import Harness
package import Operations
import Workloads

/// What a simulated cluster is like.
package struct SimulationSettings: Sendable {
  private static let stream: UInt64 = 0x7369_7A65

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
  /// The plan's mirrored queues.
  package let mirroredQueues: [QueuePlan]
  /// The plan's mode if it has mirrored queues, otherwise `ignore`.
  var partitionHandling = NodeConfiguration.PartitionHandling.ignore
  let traffic: Traffic
  /// The queues that receive dead letters, and so may get a message twice.
  let deadLetterQueues: [QueueID]
  /// How the history numbers the messages of bound queues; nil without fan-out.
  let fanOut: FanOutCopies?

  /// The cluster of a plan. If the plan's faults were drawn, so are the sizes of all that nodes
  /// write and say, and how far apart they are.
  package init(_ plan: TestPlan) {
    seed = plan.seed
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
    if plan.schedule.name == FaultSchedule.drawnName { vary() }
    // Churned classic queues have their only copy on any node.
    if plan.queueDescriptions.contains(where: { $0.isChurnTemplate && $0.kind == .plain }) {
      diskLoser = nil
    }
  }

  /// Small sizes bring about in seconds what takes days otherwise: snapshots in the midst of
  /// everything, members that are too far behind, entries that arrive one by one.
  private mutating func vary() {
    var draws = SeededGenerator(seed: seed, stream: Self.stream)
    func power(_ range: ClosedRange<Int64>) -> Int { 1 << Int(draws.draw(in: range)) }
    segmentSize = power(14...18)
    logs.entriesBeforeSnapshot = power(5...11)
    logs.bytesBeforeSnapshot = power(12...18)
    logs.entriesBehindSnapshot = power(0...10)
    logs.entriesOfMessage = power(0...9)
    logs.bytesOfSnapshotPart = power(14...18)
    // Mostly one room, sometimes one country.
    latency = .milliseconds([1, 1, 1, 1, 5, 20, 80][draws.index(of: 7)])
    // A term that ends before its first entry is anywhere else needs a fault at that very moment.
    mutesElected = draws.draw(below: 4) == 0
    // One node only, so that a majority keeps what it has; plain queues live on the first.
    // A mirrored queue can have its only replica on any node.
    guard mirroredQueues.isEmpty else { return }
    if nodes >= 3, draws.draw(below: 2) == 0 { diskLoser = NodeID(UInt32(nodes)) }
  }
}
