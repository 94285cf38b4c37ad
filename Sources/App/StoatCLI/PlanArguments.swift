import ArgumentParser
import Harness
import Planning
import Requests
import Workloads

/// The options that make a plan.
struct PlanArguments: ParsableArguments {
  @Option(help: "The seed for all random choices: decimal, or hexadecimal with 0x.")
  var seed = Seed(value: 1)

  @Option(
    name: [.customLong("scenario"), .customLong("schedule")],
    help: """
      A name from stoat scenarios, a YAML file, or - for standard input; in compare and assess, \
      also a comma-separated list. (default: the standard set in assess, random faults in \
      simulate, none on an attached cluster without --faults, otherwise losing)
      """,
    completion: .custom { _, _, _ in ScenarioFile.offers })
  var schedule: String?

  @Option(
    name: .queueTypes,
    help: ArgumentHelp(
      """
      Comma-separated queue types: classic, mirrored, quorum, stream. (default: the first three; \
      classic,quorum on RabbitMQ 4 and on an attached cluster, and on the embedded broker and in \
      simulate unless the scenario asks for mirrored queues; mirrored,quorum when assessing 3.x)
      """, valueName: "types"),
    completion: .list([
      "classic", "mirrored", "quorum", "stream", "classic,quorum", "mirrored,quorum",
    ]))
  var kinds: String?

  @Option(help: "The number of nodes, 1 to 9. (default: the manifest's, the scenario's, or 3)")
  var nodes: Int?

  @Option(
    help: """
      The partition handling strategy: ignore, pause_minority, autoheal, or pause_if_all_down with \
      a --rabbitmq-conf that lists its nodes. (default: the configuration's, the scenario's, or \
      ignore)
      """,
    completion: .list(PartitionHandling.allCases.map(\.rawValue)))
  var partitionHandling: String?

  @Option(
    help: """
      The net tick time, after which a silent peer is considered down. The scenario's times scale \
      with it. (default: the configuration's, the scenario's, or 5s; RabbitMQ's own default is 60s)
      """)
  var netTick: TimeSpan?

  @Option(
    help: """
      The number of replicas of a mirrored queue, or all (also 0). (default: the scenario's, or all)
      """)
  var mirrors: ReplicaOption?

  @Option(help: "The ha-sync-mode: manual or automatic. (default: the scenario's, or automatic)")
  var syncMode: String?

  @Option(
    help: """
      The ha-promote-on-failure setting: always or when-synced. (default: the scenario's, or always)
      """)
  var promoteOnFailure: String?

  @Option(
    help: """
      The ha-promote-on-shutdown setting: always or when-synced. (default: the scenario's, or \
      when-synced)
      """)
  var promoteOnShutdown: String?

  @Option(
    help: """
      The initial number of members of a quorum queue, or all (also 0). (default: the scenario's, \
      or all)
      """)
  var groupSize: ReplicaOption?

  @Option(
    help: """
      The number of queues per queue type, all under the same faults. (default: the scenario's, or \
      1)
      """)
  var queues: Int?

  @Option(
    help: """
      The workload: \(Self.workloads.joined(separator: ", ")). (default: the scenario's, or queue)
      """,
    completion: .list(Self.workloads))
  var workload: String?

  @Option(
    name: .customLong("set"),
    help: """
      Set a workload parameter, as name=value; may be repeated. See stoat help workloads for the \
      parameters and their defaults. It also takes the queue arguments max-length, \
      max-length-bytes, overflow, message-ttl and delivery-limit.
      """)
  var settings: [Assignments] = []

  @Option(
    name: [.customLong("load"), .customLong("duration")],
    help: """
      The duration of the load phase, e.g. 90s or 1h30m. (default: set by the scenario or the \
      simulator)
      """)
  var load: TimeSpan?

  @Option(
    help: "How long a node may take to boot before it is killed and started again. (default: 90s)")
  var bootDeadline: TimeSpan?

  @Option(
    help: """
      Additional guarantees that must hold, comma-separated: NAME for all queue types, or \
      TYPE:NAME. stoat plan shows what is required. (default: none)
      """,
    completion: .list(Guarantee.allCases.map(\.rawValue)))
  var require: [String] = []

  @Option(
    help: """
      Guarantees to exclude from the verdict: NAME for all queue types, or TYPE:NAME. Their \
      violations are still reported. (default: none)
      """,
    completion: .list(Guarantee.allCases.map(\.rawValue)))
  var notRequire: [String] = []

  @OptionGroup(title: "Configuration") var brokerConfiguration: ConfigurationArguments
  @OptionGroup(title: "Traffic") var traffic: TrafficArguments
  @OptionGroup(title: "Application") var applications: ApplicationArguments

  @Option(
    help: ArgumentHelp(
      """
      A regular expression for the commands' output. Its group is the ID of work that the \
      application has accepted, and must complete exactly once. (default: none)
      """, valueName: "pattern"))
  var promisedId: String?

  @Option(
    help: ArgumentHelp(
      """
      The same for completed work, also in the output of --check. Repeat it if several services \
      must complete each ID. (default: none)
      """, valueName: "pattern"))
  var completedId: [String] = []

  @Flag(help: "Start each --app once the previous one uses a queue.")
  var startInOrder = false

  @Option(
    help: ArgumentHelp(
      """
      Findings about --app that are intended, comma-separated: such as discarded for all \
      programs, or 2:never-resent for the second. (default: none)
      """, valueName: "findings"),
    completion: .list(ApplicationOptions.acceptableFindings))
  var accept: [String] = []

  private static let workloads = WorkloadCatalogue.all.map { $0.name }

  var input: PlanInput {
    var input = PlanInput()
    input.seed = seed.value
    input.schedule = schedule
    input.kinds = kinds
    input.nodes = nodes
    input.partitionHandling = partitionHandling
    input.netTick = netTick?.duration
    input.mirrors = mirrors?.value
    input.syncMode = syncMode
    input.promoteOnFailure = promoteOnFailure
    input.promoteOnShutdown = promoteOnShutdown
    input.groupSize = groupSize?.value
    input.queues = queues
    input.workload = workload
    input.settings = settings.flatMap(\.choices)
    input.load = load?.duration
    input.bootDeadline = bootDeadline?.duration
    input.require = require
    input.notRequire = notRequire
    input.brokerConfiguration = brokerConfiguration.input
    input.traffic = traffic.input
    input.applications = applications.app
    input.applicationOptions.setup = applications.setup
    input.applicationOptions.helpers = applications.helper
    input.applicationOptions.generators = applications.generator
    input.applicationOptions.checks = applications.check
    input.applicationOptions.promisedPattern = promisedId
    input.applicationOptions.completedPatterns = completedId
    input.applicationOptions.startsInOrder = startInOrder
    input.applicationOptions.accepted = accept
    return input
  }
}

extension NameSpecification {
  static let queueTypes: Self = [.customLong("queue-types"), .customLong("kinds")]
}
