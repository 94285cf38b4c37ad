import ArgumentParser
import Environment
import Harness
import Management
import Operations
import Planning
import Program
import Scenarios
import Systems
import Workloads

/// The options that make a plan. Explicit options override the configuration files and policies of
/// the command line, which override the scenario, which overrides the defaults.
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

  private static let workloads = WorkloadCatalogue.all.map { $0.name }

  /// The options as the campaign takes them; throws for values that cannot be.
  ///
  /// On an attached cluster, what cannot be done there is not
  /// asked for unless the user does. `available` are the kinds that the broker has; those of
  /// `optIn` run only if the user or the scenario asks for them.
  func options(
    on system: SystemSpec, available: [QueueKind] = QueueKind.allCases,
    optIn: [QueueKind] = []
  ) throws -> PlanOptions {
    let isAttached = system.broker == .attached
    let usual =
      system.isObservable
      ? system.disruption?.defaultScenario ?? ScenarioLibrary.losing : ScenarioLibrary.none
    let chosen = try chosenKinds
    var configuration = try brokerConfiguration.choice(scenario: schedule)
    let scenario = try ScenarioFile.find(schedule ?? usual.name)
    let kinds =
      chosen
      ?? ScenarioFile.defaultKinds(
        of: scenario, available: system.isObservable ? available : [.plain, .quorum], optIn: optIn)
    var options = try ScenarioFile.options(of: scenario, aimedAtOneOf: kinds)
    options.seed = seed.value
    options.kinds = kinds
    if isAttached { options.cluster.nodes = system.addresses.count }
    guard !options.kinds.isEmpty, Set(options.kinds).count == options.kinds.count else {
      throw CommandFailure.usage("--kinds needs at least one queue type, each at most once")
    }
    try checkRange("--nodes", nodes, 1...9)
    if let nodes { options.cluster.nodes = nodes }
    options.adoptsReplicas = nodes == nil && !isAttached
    let arguments = try resolveWorkload(&options)
    configuration.queueArguments = arguments + configuration.queueArguments
    try options.configure(configuration)
    try resolveCluster(&options)
    if let disruption = system.disruption { try adopt(disruption, in: &options) }
    try resolveReplication(&options)
    let assigned = settings.flatMap(\.choices)
    try options.changeTraffic { try traffic.apply(to: &$0, settings: assigned) }
    options.load = try load.map { try Self.atLeastOneSecond("--load", $0) }
    options.requirementChanges =
      try Self.changes("--require", require, isRequired: true)
      + Self.changes("--not-require", notRequire, isRequired: false)
    let changed = options.requirementChanges.map { ($0.kind, $0.guarantee) }
    for place in changed.indices {
      for other in changed[..<place] where other == changed[place] {
        throw CommandFailure.usage(
          "\(other.1.rawValue) is named twice by --require and --not-require")
      }
    }
    try applyApplications(to: &options)
    RunConsole.noteConfiguration(of: options)
    try options.checkFit()
    RunConsole.note(options.plan())
    return options
  }

  /// The kinds that the user names; nil if none are named.
  var chosenKinds: [QueueKind]? {
    get throws { try kinds?.listItems.map { try Self.queueKind($0) } }
  }

  private static func queueKind(_ name: String) throws -> QueueKind {
    let names = QueueKind.allCases.map(\.displayName)
    return try known("queue type", name, among: names) { QueueKind(written: $0) }
  }

  /// The changes that the values of an option ask for.
  static func changes(
    _ option: String, _ values: [String], isRequired: Bool
  ) throws -> [RequirementChange] {
    try values.flatMap { $0.fields(separatedBy: ",", omittingEmpty: false) }.map { word in
      let parts = word.cut(atFirst: ":")
      let name = (parts?.after ?? word).trimmingSpace
      let kind = try parts.map { try queueKind($0.before) }
      return RequirementChange(
        kind: kind, guarantee: try known("guarantee", name), isRequired: isRequired)
    }
  }

  private func resolveCluster(_ options: inout PlanOptions) throws {
    if let partitionHandling {
      options.cluster.partitionHandling = try known("partition handling", partitionHandling)
    }
    if let netTick {
      options.setNetTick(try Self.atLeastOneSecond("--net-tick", netTick))
    }
    if let bootDeadline {
      options.cluster.bootDeadline = try Self.atLeastOneSecond("--boot-deadline", bootDeadline)
    }
  }

  /// An attached cluster keeps its own net tick and partition handling.
  private func adopt(_ disruption: Disruption, in options: inout PlanOptions) throws {
    let (tick, handling) = (disruption.survey.netTick, disruption.file.partitionHandling)
    if netTick?.duration ?? tick != tick
      || (partitionHandling != nil && options.cluster.partitionHandling != handling)
    {
      throw CommandFailure.usage(
        "remove --net-tick and --partition-handling: the cluster has \(tick.written), and its "
          + "faults file says \(handling.rawValue)"
      )
    }
    if let written = options.scenario.partitionHandling, written != handling {
      RunConsole.warn([
        "the scenario \(options.scenario.name) is written for \(written.rawValue), but runs "
          + "under the cluster's \(handling.rawValue)"
      ])
    }
    options.setNetTick(tick)
    options.cluster.partitionHandling = handling
  }

  private static func atLeastOneSecond(_ option: String, _ time: TimeSpan) throws -> Duration {
    guard time.duration >= .seconds(1) else {
      throw CommandFailure.usage("\(option) takes at least 1s")
    }
    return time.duration
  }

  private func resolveReplication(_ options: inout PlanOptions) throws {
    let nodes = options.cluster.nodes
    for (name, value) in [("--mirrors", mirrors?.value), ("--group-size", groupSize?.value)] {
      guard let value, !(0...nodes).contains(value) else { continue }
      throw CommandFailure.usage(
        "\(name) takes all, or 0 to the number of nodes (\(nodes)), not \(value)")
    }
    var choice = ReplicationChoice()
    choice.replicas = mirrors?.value
    choice.syncMode = try syncMode.map { try known("sync mode", $0) }
    choice.promoteOnFailure = try promoteOnFailure.map { try known("promotion", $0) }
    choice.promoteOnShutdown = try promoteOnShutdown.map { try known("promotion", $0) }
    choice.groupSize = groupSize?.value
    options.set(choice)
    try checkRange("--queues", queues, 1...Scenario.mostQueues)
    if let queues { options.queuesOfKind = queues }
  }

  /// Returns the queue arguments among the values of `--set`.
  private func resolveWorkload(_ options: inout PlanOptions) throws -> [ConfigurationChoice.Entry] {
    if let workload {
      options.use(
        try known(
          "workload", workload, among: Self.workloads, WorkloadCatalogue.named))
    }
    var arguments: [ConfigurationChoice.Entry] = []
    for choice in settings.flatMap(\.choices) {
      do throws(ParameterError) {
        let type = options.workload(taking: choice)
        if let argument = try choice.queueArgument(of: type) {
          arguments.append(ConfigurationChoice.Entry(argument))
        } else {
          options.set(try choice.entry(of: type))
        }
      } catch {
        throw CommandFailure.usage(error.description)
      }
    }
    return arguments
  }
}

extension NameSpecification {
  /// The first name is the released one, which nightly stores record.
  static let queueTypes: Self = [
    .customLong("kinds"), .customLong("queue-types"),
  ]
}
