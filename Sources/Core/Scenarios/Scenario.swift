package import Harness
package import Operations

/// A fault schedule with everything that it needs around it: cluster, policies, workload.
///
///     let scenario = try Scenario(yaml: text, file: "mine.yaml")
///     let (schedule, load) = scenario.resolve(seed: 7, netTick: .seconds(5))
///
/// What is nil is left to whoever makes a plan of it.
package struct Scenario: Hashable, Sendable {
  /// The nodes of a cluster unless something says otherwise.
  package static let usualNodes = 3
  /// The most queues of a kind: beyond that clients take more of a machine than brokers.
  package static let mostQueues = 50
  /// The net-tick for which the times of a schedule are meant, unless it names another.
  package static let usualNetTick = Duration.seconds(5)

  /// The name, in kebab case.
  package var name: String
  /// One sentence.
  package var summary: String
  /// The number of nodes.
  package var nodes: Int?
  /// What nodes do in a partition.
  package var partitionHandling: PartitionHandling?
  /// After how long without a sign of life a peer counts as down.
  package var netTick: Duration?
  /// The policy of mirrored queues in the beginning.
  package var mirroring: Mirroring?
  /// The initial members of a quorum queue; 0 for all nodes.
  package var groupSize: Int?
  /// How many queues there are of each kind.
  package var queues: Int?
  /// The workload and its parameters.
  package var workload: WorkloadChoice?
  /// When the load ends.
  package var ending: Ending
  /// The most by which the load is extended until the cluster serves every publisher again.
  package var loadExtension: Duration?
  /// The steps in the order in which they refer to each other.
  package var steps: [ScenarioStep]
  /// What RabbitMQ 3.10.8 makes of it, in the words of `--expect`.
  package var expectation: String?
  /// The text that it was read from.
  package var yaml: String
  /// The file that it was read from, for errors.
  package internal(set) var file: String
  /// The RabbitMQ configuration and queue settings.
  package var configuration = ConfigurationChoice()
  /// The keys of `mirroring` and `group-size` that it states.
  package var replication = ReplicationChoice()
  /// How the clients differ from the workload's own.
  package var traffic: TrafficChoice?
  /// Whether it has mirrored queues by default on the embedded broker too.
  package var includesMirrored = false
  /// Shell commands that run in place of the workload.
  package var applications: [String] = []
  package var applicationOptions = ApplicationOptions()
  /// The guarantees that it requires, or does not require, unlike by default.
  package var requirements: [RequirementChange] = []
  /// Whether violations of the liveness guarantees count although they are not required.
  package var claimsLiveness = false
  /// How many episodes of faults the seed draws after the steps.
  package var drawnFaults = 0
  package var distributionBuffer: DistributionBuffer?
  /// The rules whose situations its steps aim to reach.
  package var exercises: [ReplicationRule] = []
  /// Differently configured queues, in place of `queues`, `workload` and `traffic`.
  package var groups: [ScenarioGroup] = []
  /// The deadlines of the run.
  package var deadlines: Deadlines?
  /// The longest outage that `bounded-unavailability` allows.
  package var unavailabilityBound: Duration?
  /// The environment of a simulated cluster.
  package var simulator: SimulatorOptions?

  /// When the load of a run ends.
  package enum Ending: Hashable, Sendable {
    /// So long after the latest time at which a step begins.
    case tail(Duration)
    /// So long after it began.
    case load(Duration)
  }
}

/// A fault and when it begins.
package struct ScenarioStep: Hashable, Sendable {
  /// When a step begins.
  package enum Beginning: Hashable, Sendable {
    /// So long after the load began.
    case at(DrawnTime)
    /// So long after the previous step began.
    case after(DrawnTime)
    /// So long after something happened for the first time in the load; not at all if it has not
    /// happened so long after the load began.
    case when(Occasion, delay: DrawnTime, within: Duration)
  }
  /// When it begins.
  package var beginning: Beginning
  /// What it does.
  package var fault: Fault
  /// Whether it is skipped if its trigger never fires or it does not apply when it is due.
  package var isOptional = false
  /// From when on a `when` trigger counts; nil for the start of the load.
  package var armedFrom: TriggerStart?
}

extension Scenario {
  /// The kinds of queue at which its steps are aimed, each once.
  package var kinds: [QueueKind] {
    let used = steps.flatMap(\.kinds)
    return QueueKind.allCases.filter { used.contains($0) }
  }

  /// Whether a group or a step asks for a stream.
  package var namesStreams: Bool { (kinds + groups.flatMap(\.kinds)).contains(.stream) }

  /// The queue types that a run must have. For a change of membership, a stream will do.
  package func neededKinds(hasStreams: Bool) -> [QueueKind] {
    let namesQuorum = steps.contains {
      $0.kinds.dropFirst($0.fault.kind.form.queues.count).contains(.quorum)
    }
    return kinds.filter { $0 != .quorum || namesQuorum || !hasStreams }
  }

  /// The fewest nodes with which all its steps can be carried out.
  package var fewestNodes: Int {
    steps.map(\.fewestNodes).reduce(
      max(drawnFaults > 0 ? DrawnFaults.nodes : 1, groupSize ?? 1, mirroring?.replicas ?? 1), max)
  }
}

extension ScenarioStep {
  /// The kinds of queue that it names.
  fileprivate var kinds: [QueueKind] {
    var kinds = fault.kind.form.queues
    if case .when(let occasion, _, _) = beginning,
      let kind = occasion.arguments.queue ?? occasion.operation?.queueType
    {
      kinds.append(kind)
    }
    if case .when(.milestone(let milestone), _, _) = beginning, milestone != .boot {
      kinds.append(.quorum)
    }
    kinds += (fault.target?.members ?? []).compactMap { $0.arguments.queue }
    if case .queues(let kind)? = fault.parameter { kinds.append(kind) }
    return kinds
  }

  /// The fewest nodes with which it can be carried out.
  var fewestNodes: Int {
    var fewest = fault.kind.form.fewestNodes
    if case .mirroring(let mirroring)? = fault.parameter {
      fewest = max(fewest, mirroring.replicas)
    }
    let targets = fault.target?.members ?? []
    for target in targets {
      switch target {
      case .node(let node): fewest = max(fewest, Int(node.rawValue))
      case .mirror, .oldestMirror, .half: fewest = max(fewest, 2)
      case .minority: fewest = max(fewest, 3)
      default: break
      }
    }
    guard fault.kind.form.aim == .part else { return fewest }
    // The form counts one target; each further one needs a node of its own.
    return max(fewest, fault.kind.form.fewestNodes + targets.compactMap(\.namedNode).count - 1)
  }
}

extension Scenario {
  /// Whether its text is that of a library scenario. Having the name of one is not enough.
  package var isFromLibrary: Bool { ScenarioLibrary.yaml(of: name) == yaml }
}
