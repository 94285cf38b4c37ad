package import Capabilities
import Environment
package import Features
package import Harness
package import Operations
import Scenarios
import Workloads

/// The system that scenarios are generated for: what it supports, and what the user has fixed.
package struct GenerationTarget: Sendable {
  package var profile: SystemTraits.CostProfile
  /// At least one queue type.
  package var kinds: [QueueKind]
  /// At least one workload.
  package var workloads: [any Workload.Type]
  /// The faults that may be injected. Those that end them need not be listed.
  package var faults: [FaultKind]
  /// Whether Stoat can observe leaders, elections and boots; false for an attached cluster.
  package var hasMilestones: Bool
  /// Whether links can lose packets.
  package var hasNetem = false
  /// Empty leaves the mode to the user's configuration.
  package var partitionModes: [PartitionHandling] = [.ignore, .pauseMinority, .autoheal]
  /// Whether a partition can outlast its heal, until an operator restarts one side.
  package var usesMnesia: Bool
  /// The queue arguments that may be drawn, without their `x-` prefix.
  package var queueArguments = [
    "max-length", "max-length-bytes", "overflow", "message-ttl", "delivery-limit",
  ]
  /// Whether a quorum queue without a delivery limit drops a message that is often requeued.
  package var hasDefaultDeliveryLimit: Bool
  /// RabbitMQ's version; nil for another broker, or if it is unknown.
  package var release: BrokerRelease?
  /// Whether Raft settings of rabbitmq.conf may be drawn.
  package var tunesBroker: Bool
  /// Drawn if nil.
  package var nodes: Int?
  /// Drawn if nil.
  package var netTick: Duration?
  /// Messages per second over all queues; drawn if nil.
  package var rate: Int?
  /// The initial members of quorum queues, 0 for all nodes; drawn if nil.
  package var groupSize: Int?
  /// Values by full parameter name, for every workload that has the parameter.
  package var fixedParameters: [String: Int64] = [:]
  /// The behaviours that the system lacks, by their parameters.
  package var unsupportedBehaviours: [String] = []

  /// All that the system supports. The caller narrows it to what the user has fixed.
  package init(_ system: SystemCapabilities, kinds: [QueueKind], workloads: [any Workload.Type]) {
    self.kinds = kinds
    self.workloads = workloads
    profile = system.traits.costs
    release = system.release
    hasMilestones = system.supports(.nodeTriggers)
    tunesBroker = system.supports(.nodeSettings)
    hasDefaultDeliveryLimit = [system.release, system.upgrade].contains {
      $0?.has(.defaultDeliveryLimit) == true
    }
    // The embedded broker models Mnesia's partitions only where it has mirrored queues.
    usesMnesia =
      system.traits.isRabbitMQ
      ? system.metadataStore != .khepri : !system.traits.isVirtual && kinds.contains(.mirrored)
    faults = Self.faults(of: system)
    // With Khepri the mode has no effect, and varying it would prevent the reuse of clusters.
    if system.metadataStore == .khepri { partitionModes = [.ignore] }
    if let cluster = system.fixedCluster {
      nodes = cluster.nodes
      netTick = cluster.netTick
      partitionModes = [cluster.partitionHandling ?? .ignore]
    }
    if !system.supports(.sharedConnections) { fixedParameters["channels-per-connection"] = 1 }
  }

  /// The order is that of earlier releases, because draws and the IDs of corpora depend on it.
  private static func faults(of system: SystemCapabilities) -> [FaultKind] {
    // A generated scenario ends a split brain with a kill.
    let canRejoin = system.metadataStore != .mnesia || system.supports(.fault(.kill))
    let usable = system.faults.filter {
      $0 != .enableFeatureFlags && (canRejoin || !$0.disconnectsPeers)
    }
    let last: [FaultKind] =
      system.supports(.inspection) ? [.upgrade, .corruptFile, .clockJump, .clockStrobe] : [.heal]
    return usable.filter { !last.contains($0) } + last.filter(usable.contains)
  }

  var isSimulated: Bool { profile == .simulator }
  var limits: CostLimits {
    switch profile {
    case .simulator: .simulator
    case .real: .real
    case .embedded: .embedded
    }
  }

  /// Whether queues of this type accept `x-overflow`.
  func hasOverflow(_ kind: QueueKind) -> Bool { kind != .quorum || has(.quorumOverflow) }

  /// Whether queues of this type accept `x-message-ttl`.
  func hasMessageTTL(_ kind: QueueKind) -> Bool { kind != .quorum || has(.quorumMessageTTL) }

  /// Whether queues of this type accept the arguments that the workload declares by default.
  /// At-least-once dead-lettering came with the message TTL.
  package func supports(_ workload: any Workload.Type, on kind: QueueKind) -> Bool {
    if !kind.isLog, hasMessageTTL(kind) { return true }
    let shape = WorkloadShape(of: QueueGroup(id: 0, kinds: [kind]), workload: workload, nodes: 1)
    if kind.isLog { return shape.suitsStream }
    return shape.queues.allSatisfy { queue in
      queue.options.messageTTL == .zero && !queue.options.deadLettersSurely
    }
  }

  /// A broker of unknown version counts as the newest.
  func has(_ feature: RabbitMQFeature) -> Bool { release?.has(feature) ?? true }

  func workload(named name: String) -> (any Workload.Type)? {
    let isDrawn =
      name == CombinedWorkload.name && workloads.contains { $0 == GeneratedWorkload.self }
    return isDrawn ? CombinedWorkload.self : workloads.first { $0.name == name }
  }
}

/// What one run may cost. Times are in milliseconds.
struct CostLimits: Sendable {
  var groups: Int
  /// Over all queues, outside bursts.
  var messagesPerSecond: Int
  var connections: Int
  /// Over the bodies of one group's messages.
  var bytesPerSecond: Int
  var largestMessage: Int
  var largestPrefetch: Int
  var steps: Int
  /// The node starts that the steps may cause.
  var boots: Int
  /// How long a node is expected to take for one.
  var bootTime: Int
  /// The faults end within this time plus four net ticks.
  var baseScheduleLength: Int
  /// The shortest time for which a fault can be verified.
  var shortestFault: Int
  var episodes: ClosedRange<Int>
  /// In seconds. On real nodes, a busy machine would miss shorter ones.
  var netTicks: [Int]

  static let simulator = CostLimits(
    groups: 3, messagesPerSecond: 30, connections: 80, bytesPerSecond: 32_768,
    largestMessage: 16_384, largestPrefetch: 32, steps: 60, boots: 200, bootTime: 50,
    baseScheduleLength: 18_000, shortestFault: 2, episodes: 2...8, netTicks: [1, 1, 2, 2, 3, 5])

  /// The boot, the test of `progress` and the drain take about a minute, which many faults share.
  static let real = CostLimits(
    groups: 16, messagesPerSecond: 240, connections: 300, bytesPerSecond: 500_000,
    largestMessage: 131_072, largestPrefetch: 512, steps: 70, boots: 6, bootTime: 10_000,
    baseScheduleLength: 64_000, shortestFault: 300, episodes: 8...14, netTicks: [4, 5])

  static let embedded = CostLimits(
    groups: 6, messagesPerSecond: 300, connections: 100, bytesPerSecond: 200_000,
    largestMessage: 32_768, largestPrefetch: 128, steps: 40, boots: 12, bootTime: 1_000,
    baseScheduleLength: 6_000, shortestFault: 300, episodes: 3...6, netTicks: [2])

  func scheduleLength(netTick: Duration) -> Int {
    baseScheduleLength + 4 * netTick.inMilliseconds
  }
}

extension Duration {
  var inMilliseconds: Int { Int(nanoseconds / 1_000_000) }
}
