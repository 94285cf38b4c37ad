package import Capabilities
import Program
package import Clients
package import Operations
package import Systems

/// The system under test. `resolved()` finds out what it supports, and which of its settings do
/// not apply.
package struct SystemSpec: Hashable, Sendable {
  /// Where the nodes come from.
  package enum Broker: String, CaseIterable, Sendable {
    /// RabbitMQ nodes that the run starts.
    case rabbitmq
    /// Nodes of the embedded broker that the run starts.
    case embedded
    /// A cluster that already runs, at `addresses`.
    case attached
    /// The embedded broker in the simulator.
    case simulated
  }

  /// What makes a network partition.
  package enum Cuts: String, CaseIterable, Sendable {
    case relay, nft
  }

  package var broker: Broker
  package var client = ClientKind.stoat
  /// The hosts over which the nodes are spread; nil for this machine.
  package var hosts: HostsSpec?
  package var cuts = Cuts.relay
  /// The second octet of the run's loopback addresses; nil for a free one.
  package var netOctet: Int?
  package var keepsData = false
  package var keepsRemoteFiles = false

  /// The RabbitMQ, by version or by directory; the installed one if both are nil.
  package var version: String?
  package var home: String?
  /// The RabbitMQ that the fault `upgrade` switches to: a version, or an absolute directory.
  package var upgradeTo: String?
  package var usesKhepri = false
  /// Whether the nodes record what the replicas of quorum queues apply.
  package var tracesReplicas = false

  /// The names of the bugs that are planted in the embedded broker.
  package var plantedBugs: [String] = []
  /// The simulated node that comes back with an empty disk after each `kill-host`.
  package var diskLoser: NodeID?

  /// The nodes of an attached cluster. Their credentials are not serialised: whoever reads a stored
  /// spec has to supply them again.
  package var addresses: [AttachedAddress] = []
  package var tls = TLSSettings()
  /// Nil if faults affect only Stoat's own connections to an attached cluster.
  package var disruption: Disruption?

  package init(_ broker: Broker) {
    self.broker = broker
  }

  package var traits: SystemTraits {
    switch broker {
    case .rabbitmq: .rabbitMQ
    case .embedded: .embedded
    case .attached: .attached
    case .simulated: .simulated
    }
  }

  package var isLocalRabbitMQ: Bool { traits.startsRabbitMQ && hosts == nil }

  /// Whether it serves only one run at a time.
  package var isExclusive: Bool { !traits.startsNodes || hosts != nil || netOctet != nil }

  /// Throws if `--jobs` cannot have this value.
  package func checkWorkers(_ count: Int) throws {
    guard (1...64).contains(count) else {
      throw CommandFailure.usage("--jobs takes 1 to 64, not \(count)")
    }
    if count == 1 || !isExclusive { return }
    throw CommandFailure.usage(
      "an attached cluster, remote hosts and --net-octet serve one run at a time: remove --jobs")
  }
}
