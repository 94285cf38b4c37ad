package import Harness
package import Operations

/// A scenario with resolved times, as a value that can be generated, mutated and shrunk.
///
/// `yaml` renders it as a scenario file, which gives the same plan as the draft for every seed.
package struct ScenarioDraft: Hashable, Sendable {
  /// In kebab case, at most 40 characters.
  package var name: String
  /// One line, at most 1,000 characters.
  package var summary: String
  package var nodes = Scenario.usualNodes
  /// Nil leaves it to the user's configuration, or else to the default, `ignore`.
  package var partitionHandling: PartitionHandling?
  /// The net tick time for which the times of the steps are meant.
  package var netTick = Scenario.usualNetTick
  package var distributionBuffer: DistributionBuffer?
  /// Lines of rabbitmq.conf, such as `raft.wal_max_size_bytes = 1000000`.
  package var rabbitmqConf: [String] = []
  /// The entries of advanced.config.
  package var advancedConfig: [AdvancedSetting] = []
  package var plugins: [String] = []
  /// At least one, with distinct ids.
  package var groups: [QueueGroup]
  /// The id of each step is its index, and times are whole milliseconds.
  package var steps: [FaultStep] = []
  /// The length of the load phase; every step must start before it ends.
  package var load: Duration
  /// The most by which the load is extended until every publisher gets confirms again.
  package var loadExtension = Duration.zero
  /// The guarantees that are required, or not required, unlike by default.
  package var requirements: [RequirementChange] = []
  /// Whether violations of `cluster-recovers`, `progress` and `single-active` count although they
  /// are not required.
  package var claimsLiveness = false
  /// Nil for the default deadlines.
  package var deadlines: Deadlines?
  /// The longest outage that `bounded-unavailability` allows; nil for the default.
  package var unavailabilityBound: Duration?
  /// The environment of a simulated cluster; other systems ignore it.
  package var simulator: SimulatorOptions?

  /// The most groups that a scenario file may have.
  package static let maximumGroups = 64

  package init(name: String, summary: String, groups: [QueueGroup], load: Duration) {
    self.name = name
    self.summary = summary
    self.groups = groups
    self.load = load
  }

  /// The queue types of its groups, each once.
  package var kinds: [QueueKind] {
    QueueKind.allCases.filter { kind in groups.contains { $0.kinds.contains(kind) } }
  }
}

/// Queues that share their settings and their workload.
package struct QueueGroup: Hashable, Sendable {
  /// Names the queues and selects the random streams of their clients, so neither changes when
  /// another group is removed.
  package var id: Int
  /// The queue types, each once.
  package var kinds: [QueueKind]
  /// The number of queues of each type.
  package var queues = 1
  /// The name of the workload.
  package var workload = "queue"
  /// The parameters that differ from the workload's defaults, by their full names.
  package var parameters: [WorkloadSettings.Entry] = []
  /// Queue arguments, with their `x-` prefix.
  package var arguments = QueueSettings()
  /// Policy keys other than those of `mirroring`.
  package var policy = QueueSettings()
  package var operatorPolicy = QueueSettings()
  /// The policy of mirrored queues; nil for the default.
  package var mirroring: Mirroring?
  /// The initial members of a quorum queue; 0 for all nodes.
  package var groupSize = 0
  /// Client counts and delivery choices. Rate, size and prefetch are `parameters`.
  package var traffic = Traffic()
  /// The node on which the queues are declared.
  package var leader = NodeID(1)
  /// The fewest confirmed messages per queue for a valid verdict; nil for the workload's minimum.
  package var minimumConfirmed: Int?

  /// The ids that a group may have.
  package static let ids = GroupPlan.ids

  package init(id: Int, kinds: [QueueKind]) {
    self.id = id
    self.kinds = kinds
  }
}
