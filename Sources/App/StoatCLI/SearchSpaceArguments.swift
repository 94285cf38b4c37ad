import ArgumentParser
import Harness
import Requests
import Workloads

/// The options that fix what `stoat explore` would otherwise vary.
struct SearchSpaceArguments: ParsableArguments {
  @Option(
    name: .queueTypes,
    help: ArgumentHelp(
      """
      Comma-separated queue types: classic, mirrored, quorum, stream. (default: all that the \
      system has except streams, or those that a planted bug affects)
      """, valueName: "types"))
  var kinds: String?

  @Option(help: "The number of nodes, 1 to 9. (default: varied; 3 with a rabbitmq.conf)")
  var nodes: Int?

  @Option(
    help: "The partition handling strategy. (default: the configuration's, or varied)",
    completion: .list(PartitionHandling.allCases.map(\.rawValue)))
  var partitionHandling: String?

  @Option(help: "The net tick time. (default: the configuration's, or the generator's choice)")
  var netTick: TimeSpan?

  @Option(help: "The initial number of members of a quorum queue, or all. (default: varied)")
  var groupSize: ReplicaOption?

  @Option(
    help: "Use only this workload. (default: all workloads)",
    completion: .list(WorkloadCatalogue.all.map { $0.name }))
  var workload: String?

  @Option(
    help: "How long a node may take to boot before it is killed and started again. (default: 90s)")
  var bootDeadline: TimeSpan?

  @Option(help: "Additional guarantees that must hold: NAME or TYPE:NAME. (default: none)")
  var require: [String] = []

  @Option(help: "Guarantees whose violations are no findings: NAME or TYPE:NAME. (default: none)")
  var notRequire: [String] = []

  @OptionGroup(title: "Configuration") var brokerConfiguration: ConfigurationArguments

  /// The options as `stoat compare` has them.
  var input: PlanInput {
    var input = PlanInput()
    input.kinds = kinds
    input.nodes = nodes
    input.partitionHandling = partitionHandling
    input.netTick = netTick?.duration
    input.groupSize = groupSize?.value
    input.workload = workload
    input.bootDeadline = bootDeadline?.duration
    input.require = require
    input.notRequire = notRequire
    input.brokerConfiguration = brokerConfiguration.input
    return input
  }
}
