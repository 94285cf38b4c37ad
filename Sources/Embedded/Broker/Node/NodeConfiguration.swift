/// What a node of the broker has to know before it starts.
package struct NodeConfiguration: Sendable {
  /// How a node responds to a network partition, as RabbitMQ's `cluster_partition_handling`.
  package enum PartitionHandling: String, CaseIterable, Sendable {
    /// Every side keeps serving. Mirrored queues stay split after the heal, until a node restarts.
    case ignore
    /// A node that reaches at most half of the nodes stops serving until it sees a majority.
    case pauseMinority = "pause_minority"
    /// After the heal one side wins, and the others rejoin it with empty mirrors.
    case autoheal
  }

  /// Its name in the cluster, e.g. `n1`.
  package var name: String
  /// The names of all nodes of the cluster that is founded, its own among them, in the same order
  /// everywhere. A node whose journal knows a cluster ignores it.
  package var cluster: [String]
  /// The user that is there from the beginning.
  package var user = "guest"
  /// That user's password.
  package var password = "guest"
  /// How long another node may be silent before it counts as down.
  package var netTick = Duration.seconds(5)
  /// The response to a network partition. All nodes of a cluster must have the same one.
  package var partitionHandling = PartitionHandling.ignore
  /// The size at which the journal begins another file, in bytes.
  package var segmentSize = 64 << 20
  /// How many bytes of messages, Raft logs, snapshots and dead letters block publishers.
  package var memoryLimit = Int.max
  /// The largest snapshot of a queue, in bytes. It is one journal record, which must stay below
  /// 4 GiB.
  package var maximumSnapshotSize = 2 << 30
  /// How long the logs of groups become, and their messages.
  package var logs = LogLimits()
  /// The mistakes that are made on purpose, to see whether somebody finds them.
  package var planted: PlantedBugs = []
  /// Whether the node keeps its steps for `BrokerNode.takeObservedSteps`.
  package var recordsSteps = false
  /// Whether channels hold their orders until the home of a classic queue has replayed its
  /// metadata. Earlier releases did not, and a dropped order blocked its channel for good. The
  /// simulator turns this off only to repeat their runs.
  package var waitsForHomes = true
  /// Whether a get is repeated if its reply was lost, as in earlier releases. The first message
  /// then stays unacked without a client that has it. The simulator turns this on only to repeat
  /// their runs.
  package var repeatsLostGets = false

  /// A node with the usual settings.
  package init(name: String, cluster: [String]) {
    self.name = name
    self.cluster = cluster
  }
}
