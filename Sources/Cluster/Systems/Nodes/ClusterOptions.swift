import Relays

/// How the nodes of a run are started and linked, whatever the broker: what is not fixed by the
/// plan.
package struct ClusterOptions: Sendable {
  /// The path of the program `stoat-node` on the controller's machine, which is the relay.
  package var nodeExecutable: String
  /// How long the relay lives, for as long as a run may take.
  package var relayLifetime = RelayEngine.Configuration.usualLifetime
  /// The run's addresses are 127.<octet>.x.y, 1 to 254; nil for a free one.
  package var netOctet: Int?
  /// Whether the databases of the nodes are kept when the system is stopped, and with them all
  /// that the run has on other hosts.
  package var keepData: Bool
  /// Whether all that the run puts on other hosts stays there, also without the databases.
  package var keepsDistantFiles = false
  /// Whether nftables cuts the links between nodes, not the relays: every node needs a host of
  /// its own, and who logs in there has to be root or may be by `sudo -n`.
  package var cutsPackets = false
  /// Whether kernels lose, double or reorder packets between nodes; that needs the same.
  package var disordersPackets = false
  /// Whether nftables drops those packets instead, which also works on one machine.
  package var lacksNetem = false
  /// Whether the nodes get their wall clock from libfaketime.
  package var fakesClocks = false
  /// Whether partitions must cut stream replication too.
  package var hasStreams = false
  /// Whether Stoat's own clients may declare transient queues that are not exclusive.
  package var hasTransientQueues = false
  /// Whether the data directories are on the fault-injecting file system, which needs FUSE.
  package var mountsDisks = false
  /// Whether RabbitMQ is told to keep its metadata in Khepri, as it does by itself since 4.3.
  package var usesKhepri = false
  /// Whether the nodes record what the replicas of quorum queues apply.
  package var tracesReplicas = false
  /// Told about what should not be missed although it went well in the end, e.g. a boot that
  /// hung and was cured.
  package var onNotice: @Sendable (String) -> Void

  /// Options.
  package init(
    nodeExecutable: String, netOctet: Int? = nil, keepData: Bool = false,
    onNotice: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    self.nodeExecutable = nodeExecutable
    self.netOctet = netOctet
    self.keepData = keepData
    self.onNotice = onNotice
  }
}
