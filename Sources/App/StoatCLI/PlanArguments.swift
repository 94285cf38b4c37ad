import ArgumentParser
import Campaign
import Environment
import Harness
import Operations
import Scenarios
import Systems
import Workloads

/// The options that make a plan: what is given here overrides the scenario, which overrides what
/// is usual.
struct PlanArguments: ParsableArguments {
  @Option(help: "The seed of all draws: decimal, or hexadecimal after 0x.")
  var seed = Seed(value: 1)

  @Option(
    name: [.customLong("schedule"), .customLong("scenario")],
    help: """
      The scenario: a name from stoat scenarios, a YAML file, or - for standard input. The default \
      is losing; with --attach it is none, and simulate chooses faults at random.
      """,
    completion: .custom { _, _, _ in ScenarioFile.offers })
  var schedule: String?

  @Option(
    help: """
      The queue types, separated by commas: plain (or classic), mirrored, quorum. The default is \
      all that the broker has, so RabbitMQ 4 and --attach get plain,quorum.
      """,
    completion: .list(["plain", "mirrored", "quorum", "plain,quorum", "plain,mirrored,quorum"]))
  var kinds: String?

  @Option(help: "The number of nodes (usually \(Scenario.usualNodes)).")
  var nodes: Int?

  @Option(
    help: "What nodes do in a partition: ignore (usual), pause_minority, autoheal.",
    completion: .list(PartitionHandling.allCases.map(\.rawValue)))
  var partitionHandling: String?

  @Option(
    help: """
      After how long without a sign of life a peer counts as down (usually 5s; RabbitMQ: 60s). The \
      times of the schedule grow with it.
      """)
  var netTick: TimeSpan?

  @Option(help: "The replicas of a mirrored queue: a number, or all (the default; also 0).")
  var mirrors: ReplicaOption?

  @Option(help: "How new mirrors are synchronised: manual, automatic (usual).")
  var syncMode: String?

  @Option(help: "Which mirrors may be promoted: always (usual), when-synced.")
  var promoteOnFailure: String?

  @Option(help: "The initial members of a quorum queue: a number, or all (the default; also 0).")
  var groupSize: ReplicaOption?

  @Option(help: "So many queues of each kind, which share the faults (usually 1).")
  var queues: Int?

  @Option(
    help: "The workload (usually queue): \(Self.workloads.joined(separator: ", ")).",
    completion: .list(Self.workloads))
  var workload: String?

  @Option(
    name: .customLong("set"),
    help: "A parameter of the workload, as name=value; may be repeated. See stoat plan --help.")
  var settings: [Assignments] = []

  @Option(help: "The length of the load phase, instead of the scenario's: 90s, 1.5m, 1h30m.")
  var load: TimeSpan?

  @Option(
    help: "The longest a node may take to boot before it is killed and started once more: 90s.")
  var bootDeadline: TimeSpan?

  @Option(
    help: """
      Require these guarantees besides, separated by commas: NAME for all kinds, or KIND:NAME. \
      What is required has to have held; stoat plan shows it.
      """,
    completion: .list(Guarantee.allCases.map(\.rawValue)))
  var require: [String] = []

  @Option(
    help: """
      Do not let the verdict depend on these guarantees: NAME for all kinds, or KIND:NAME. What is \
      violated all the same is named.
      """,
    completion: .list(Guarantee.allCases.map(\.rawValue)))
  var notRequire: [String] = []

  private static let workloads = WorkloadCatalogue.all.map { $0.name }

  /// The options as the campaign takes them; throws for values that cannot be.
  ///
  /// On a cluster at `addresses`, which belongs to somebody else, what cannot be done there is not
  /// asked for unless the user does. `available` are the kinds that the broker has.
  func options(
    attachedTo addresses: [AttachedAddress], available: [QueueKind] = QueueKind.allCases
  ) throws -> PlanOptions {
    let isAttached = !addresses.isEmpty
    let usual = isAttached ? ScenarioLibrary.none : ScenarioLibrary.losing
    let kinds = try chosenKinds ?? (isAttached ? [.plain, .quorum] : available)
    var options = try ScenarioFile.options(
      of: ScenarioFile.find(schedule ?? usual.name), aimedAtOneOf: kinds)
    options.seed = seed.value
    options.kinds = kinds
    if isAttached { options.cluster.nodes = addresses.count }
    guard !options.kinds.isEmpty, Set(options.kinds).count == options.kinds.count else {
      throw CommandFailure(ExitStatus.usage, "--kinds needs at least one kind, each at most once")
    }
    try resolveCluster(&options)
    try resolveReplication(&options)
    try resolveWorkload(&options)
    options.load = try load.map { try Self.atLeastOneSecond("--load", $0) }
    options.requirementChanges =
      try Self.changes("--require", require, isRequired: true)
      + Self.changes("--not-require", notRequire, isRequired: false)
    let changed = options.requirementChanges.map { ($0.kind, $0.guarantee) }
    for place in changed.indices {
      for other in changed[..<place] where other == changed[place] {
        throw CommandFailure(
          ExitStatus.usage, "\(other.1.rawValue) is named twice by --require and --not-require")
      }
    }
    try options.checkFit()
    return options
  }

  /// The kinds that the user names; nil if none are named.
  private var chosenKinds: [QueueKind]? {
    get throws { try kinds?.listItems.map { try Self.queueKind($0) } }
  }

  private static func queueKind(_ name: String) throws -> QueueKind {
    let names = QueueKind.writtenNames.map { $0.name }
    return try known("queue type", name, among: names) { QueueKind(written: $0) }
  }

  /// The changes that the values of an option ask for.
  private static func changes(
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
    if let nodes {
      guard (1...9).contains(nodes) else {
        throw CommandFailure(ExitStatus.usage, "--nodes takes 1 to 9, not \(nodes)")
      }
      options.cluster.nodes = nodes
    }
    if let partitionHandling {
      options.cluster.partitionHandling = try known("partition handling", partitionHandling)
    }
    if let netTick {
      options.cluster.netTick = try Self.atLeastOneSecond("--net-tick", netTick)
    }
    if let bootDeadline {
      options.cluster.bootDeadline = try Self.atLeastOneSecond("--boot-deadline", bootDeadline)
    }
  }

  private static func atLeastOneSecond(_ option: String, _ time: TimeSpan) throws -> Duration {
    guard time.duration >= .seconds(1) else {
      throw CommandFailure(ExitStatus.usage, "\(option) takes at least 1s")
    }
    return time.duration
  }

  private func resolveReplication(_ options: inout PlanOptions) throws {
    let nodes = options.cluster.nodes
    for (name, value) in [("--mirrors", mirrors?.value), ("--group-size", groupSize?.value)] {
      guard let value, !(0...nodes).contains(value) else { continue }
      throw CommandFailure(
        ExitStatus.usage, "\(name) takes all, or 0 to the number of nodes (\(nodes)), not \(value)")
    }
    if let mirrors { options.mirroring.replicas = mirrors.value }
    if let syncMode { options.mirroring.syncMode = try known("sync mode", syncMode) }
    if let promoteOnFailure {
      options.mirroring.promoteOnFailure = try known("promotion", promoteOnFailure)
    }
    if let groupSize { options.groupSize = groupSize.value }
    if let queues {
      guard (1...Scenario.mostQueues).contains(queues) else {
        throw CommandFailure(
          ExitStatus.usage, "--queues takes 1 to \(Scenario.mostQueues), not \(queues)")
      }
      options.queuesOfKind = queues
    }
  }

  private func resolveWorkload(_ options: inout PlanOptions) throws {
    if let workload {
      options.use(
        try known(
          "workload", workload, among: Self.workloads, WorkloadCatalogue.named))
    }
    for choice in settings.flatMap(\.choices) {
      do throws(ParameterError) {
        options.set(try choice.entry(of: options.workload))
      } catch {
        throw CommandFailure(ExitStatus.usage, error.description)
      }
    }
  }
}
