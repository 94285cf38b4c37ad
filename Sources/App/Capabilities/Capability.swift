package import Harness
package import Operations

/// Something that a plan or a command can ask of a system.
package enum Capability: Hashable, Sendable {
  case queueType(QueueKind)
  case fault(FaultKind)
  /// Steps that wait for something inside a node, such as an election or a boot.
  case nodeTriggers
  case option(SystemOption)

  /// Polling the nodes, which the liveness guarantees and targets such as `leader` need.
  case inspection
  /// Measuring the files of quorum queue replicas.
  case replicaFiles
  /// The user's own programs in place of a workload.
  case applications
  /// rabbitmq.conf, advanced.config and plugins.
  case nodeSettings
  case pauseIfAllDown
  case policies
  case operatorPolicies
  /// Dead-letter exchanges and federation that the user's settings name.
  case externalExchanges
  /// A negative delivery limit that means no limit.
  case negativeLimits
  /// The routing workload.
  case routing
  /// Several channels per connection.
  case sharedConnections
  /// The methods and flags that only generated workloads use.
  case variedMethods
  /// The behaviour `no-delivery-limit`.
  case unlimitedDeliveries
  /// Changing the policy of one queue during a run.
  case policyChanges
  /// Links that lose packets.
  case packetLoss
  /// Links that duplicate or reorder packets.
  case packetDisorder
}

/// An option that not every system takes. The raw value is its flag.
package enum SystemOption: String, Hashable, Sendable, CaseIterable {
  case hosts = "--hosts"
  case version = "--rabbitmq"
  case home = "--rabbitmq-home"
  case upgradeTo = "--upgrade-to"
  case khepri = "--khepri"
  case trace = "--trace"
  case packetFilter = "--cuts"
  case otherClient = "--client"
  case plantedBugs = "--plant-bug"
}

/// Why a system lacks a capability.
package struct Limitation: Hashable, Sendable {
  /// What happens to a plan that needs the capability.
  package enum Effect: Hashable, Sendable {
    /// It is refused as a usage error.
    case usageError
    /// It is refused as bad data.
    case badData
    /// It is refused because something is missing.
    case unavailable
    /// A single run starts, and its step fails.
    case failedStep
    /// Nothing yet: the limitation follows from a version that only the hosts can confirm.
    case unconfirmed
  }

  /// A clause, such as `the embedded broker has no streams`.
  package var reason: String
  /// What the user can do about it.
  package var remedy: String?
  package var effect: Effect
  /// The only node that it concerns; nil for all.
  package var node: NodeID?

  package init(
    _ reason: String, remedy: String? = nil, effect: Effect = .usageError, node: NodeID? = nil
  ) {
    self.reason = reason
    self.remedy = remedy
    self.effect = effect
    self.node = node
  }

  /// The reason with its remedy.
  package var text: String { remedy.map { "\(reason): \($0)" } ?? reason }
}
