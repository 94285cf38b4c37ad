package import Features
import Harness
import Operations

extension SystemCapabilities {
  /// As in earlier releases, a single run accepts these without a faults file, fails their steps
  /// and exits with 2.
  private static let toleratedWhenAttached: [FaultKind] = [
    .isolate, .bridge, .ring, .oneWay, .oneWayStream, .slowLinks, .kill, .killHost, .stop, .start,
    .restart, .upgrade, .pause, .resume, .setMirroring, .synchronise, .transferLeader,
  ]

  private static let cannotConfigure = "Stoat cannot configure an attached cluster over AMQP"

  /// A cluster that Stoat reaches only over AMQP.
  package static func attached(nodes: Int) -> Self {
    var system = guest(of: FixedCluster(nodes: nodes))
    for kind in FaultKind.allCases where !kind.needsOnlyClientLinks {
      let lack = Limitation(
        "on an attached cluster Stoat can disturb only its own connections",
        remedy: "pass --faults",
        effect: toleratedWhenAttached.contains(kind) ? .failedStep : .usageError)
      system.remove(.fault(kind), because: lack)
    }
    system.remove(
      .inspection, because: Limitation("Stoat cannot poll nodes over AMQP", remedy: "add --faults"))
    system.remove(.policies, because: .policies(because: cannotConfigure))
    system.remove(
      .queueType(.stream),
      because: Limitation(
        "streams do not expire, so on an attached cluster Stoat needs the management API to "
          + "remove them", remedy: "add --faults"))
    system.remove(
      .queueType(.mirrored),
      because: Limitation(
        "mirroring is set by a cluster policy, which Stoat cannot read or change over AMQP",
        remedy:
          "use --queue-types classic,quorum (your policies may mirror the classic queues), or "
          + "--faults"))
    return system
  }

  /// A cluster with a management API and a faults file. The caller removes the faults for which
  /// that file has no command.
  package static func managed(
    _ cluster: FixedCluster, release: BrokerRelease?, store: MetadataStore
  ) -> Self {
    var system = guest(of: cluster)
    system.metadataStore = store
    return release.map(system.confirming) ?? system
  }

  private static func guest(of cluster: FixedCluster) -> Self {
    var system = SystemCapabilities(.attached)
    system.fixedCluster = cluster
    system.remove(
      .option(.hosts),
      because: Limitation(
        "--hosts and --host do not apply to an attached cluster", remedy: "remove them"))
    system.remove(
      .option(.trace),
      because: Limitation(
        "Stoat loads no code into an attached cluster, so it cannot trace replicas",
        remedy: "remove --trace"))
    system.remove(
      .nodeTriggers,
      because: Limitation("on an attached cluster", remedy: "use at or after"))
    system.remove(.applications, because: .applicationsNeedOwnNodes)
    system.remove(.nodeSettings, because: .nodeSettings(because: cannotConfigure))
    system.remove(.routing, because: .routing)
    // The exchange may exist there, and pass test messages to real consumers.
    system.remove(
      .externalExchanges,
      because: Limitation(
        "could route test messages to real queues of the attached cluster",
        remedy: "remove it, or use --workload dead-letter, which declares its own dead-letter "
          + "queues"))
    return system
  }
}

extension Limitation {
  package static let routing = Limitation(
    "the workload routing needs --client stoat, and nodes that Stoat starts")
}
