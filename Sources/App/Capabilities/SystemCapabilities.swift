package import Features
package import Harness
package import Operations

/// What one system supports, with its version and options. It has every `Capability` for which it
/// lists no `Limitation`.
package struct SystemCapabilities: Hashable, Sendable {
  /// What an attached cluster has, and a plan cannot change.
  package struct FixedCluster: Hashable, Sendable {
    package var nodes: Int
    /// Both are nil if Stoat cannot read them.
    package var netTick: Duration?
    package var partitionHandling: PartitionHandling?

    package init(nodes: Int, netTick: Duration? = nil, partitionHandling: PartitionHandling? = nil)
    {
      self.nodes = nodes
      self.netTick = netTick
      self.partitionHandling = partitionHandling
    }
  }

  package let traits: SystemTraits
  /// The RabbitMQ that the nodes start with; nil for another broker, or if it is unknown.
  package internal(set) var release: BrokerRelease?
  /// The RabbitMQ that the fault `upgrade` switches to, if it is known.
  package internal(set) var upgrade: BrokerRelease?
  /// Nil for another broker, or if Stoat cannot tell.
  package internal(set) var metadataStore: MetadataStore?
  package internal(set) var fixedCluster: FixedCluster?
  /// The policy keys and queue arguments that it implements; nil for all.
  var policyKeys: [String]?
  var queueArguments: [String]?
  /// The options that the user has given.
  package var options: [SystemOption] = []
  private var limitations: [Capability: [Limitation]] = [:]

  init(_ traits: SystemTraits) { self.traits = traits }

  package func supports(_ capability: Capability) -> Bool { limitations[capability] == nil }

  package var queueTypes: [QueueKind] { QueueKind.allCases.filter { supports(.queueType($0)) } }

  /// The faults that can be injected into every node.
  package var faults: [FaultKind] {
    FaultKind.allCases.filter { supports(.fault($0)) && !$0.has(.interruptsProgram) }
  }

  /// Why a plan cannot have the capability on these nodes, or on all; nil if it can.
  func limitation(of capability: Capability, on nodes: [NodeID]? = nil) -> Limitation? {
    let applicable = limitations[capability, default: []].filter { limitation in
      guard limitation.effect != .unconfirmed else { return false }
      guard let node = limitation.node, let nodes else { return true }
      return nodes.contains(node)
    }
    return applicable.first { $0.effect != .failedStep } ?? applicable.first
  }

  /// Of several limitations of one capability, the first that stops a run is reported.
  package mutating func remove(_ capability: Capability, because limitation: Limitation) {
    limitations[capability, default: []].append(limitation)
  }

  package mutating func removeFaults(
    where matches: (FaultKind) -> Bool, because limitation: Limitation
  ) {
    for kind in FaultKind.allCases where matches(kind) { remove(.fault(kind), because: limitation) }
  }
}
