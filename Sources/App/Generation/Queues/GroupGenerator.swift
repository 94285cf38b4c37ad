import Capabilities
import Harness
import Operations
import Scenarios
import Workloads

/// Draws queue groups from a random subset of queue types, workloads and client features.
struct GroupGenerator {
  /// What one group may cost.
  struct Budget {
    var messagesPerSecond: Int
    var connections: Int
  }

  private let target: GenerationTarget
  private let nodes: Int
  /// Whether every group must survive the loss of a node's data.
  private let survivesNodeLoss: Bool
  private let kinds: [(QueueKind, Int)]
  private let workloads: [any Workload.Type]
  private let arguments: [String]
  private let hasBursts: Bool
  private let hasClientChoices: Bool
  private let mostConsumers: Int
  private var draws: Draws
  private var batchDraws: Draws
  private let seed: UInt64
  private var combinations: CombinationDraws?

  init(target: GenerationTarget, nodes: Int, survivesNodeLoss: Bool = false, seed: UInt64) {
    var draws = Draws(seed: seed, stream: .groups)
    var kinds: [(QueueKind, Int)] = []
    for kind in target.kinds {
      // On a real cluster, a mirrored queue that hangs delays every other group.
      let chance = kind == .mirrored && !target.isSimulated ? 25 : 50
      if kind == .quorum || (kind == .stream && !survivesNodeLoss) {
        kinds.append((kind, target.isSimulated ? 4 : 8))
      } else if !survivesNodeLoss, draws.percent(chance) {
        kinds.append((kind, kind == .mirrored && target.isSimulated ? 8 : 2))
      }
    }
    self.kinds = kinds.isEmpty ? target.kinds.map { ($0, 1) } : kinds
    workloads = draws.subset(of: target.workloads, percent: 70)
    arguments = draws.percent(60) ? draws.subset(of: target.queueArguments, percent: 50) : []
    hasBursts = draws.percent(target.isSimulated ? 85 : 60)
    hasClientChoices = draws.percent(50)
    mostConsumers = target.isSimulated ? (draws.percent(8) ? 48 : 6) : 72
    self.target = target
    self.nodes = nodes
    self.seed = seed
    self.survivesNodeLoss = survivesNodeLoss
    self.draws = draws
    batchDraws = Draws(seed: seed, stream: .batches)
  }

  /// The groups of one run. Their rates differ by orders of magnitude, so that one run has both
  /// queues that take snapshots and queues that are almost idle.
  mutating func groups() -> [QueueGroup] {
    let limits = target.limits
    var count = draws.uniform(limits.groups / 2, limits.groups)
    var rate = draws.uniform(limits.messagesPerSecond / 2, limits.messagesPerSecond)
    if target.isSimulated {
      count = draws.weighted([(1, 14), (2, 5), (3, 1)])
      rate = draws.percent(15) ? draws.logarithmic(5, 24) : draws.logarithmic(1, 3)
    } else if target.profile == .real, draws.percent(85) {
      // Traffic costs RabbitMQ far more CPU time than boots do, and bursts put it where faults are.
      rate /= 3
    }
    rate = target.rate ?? rate
    let shares = (0..<count).map { _ in draws.logarithmic(1, 255) }
    let total = shares.reduce(0, +)
    var connections = limits.connections
    var groups: [QueueGroup] = []
    for (id, share) in shares.enumerated() {
      let reserved = (count - id - 1) * (2 * nodes + 2)
      let budget = Budget(
        messagesPerSecond: max(1, rate * share / total), connections: connections - reserved)
      let next = group(id: id, budget: budget)
      connections -= target.cost(of: [next], nodes: nodes).connections
      groups.append(next)
    }
    return groups
  }

  private mutating func group(id: Int, budget: Budget) -> QueueGroup {
    var kind = draws.weighted(kinds)
    if id == 0, !target.isSimulated, target.kinds.contains(.quorum) { kind = .quorum }
    let candidates = supportedWorkloads(on: kind)
    let type = draws.pick(candidates)
    var group = QueueGroup(id: id, kinds: [kind])
    group.workload = type.name
    drawPlacement(of: &group, kind: kind)
    if type == GeneratedWorkload.self || type == CombinedWorkload.self {
      drawBehaviours(of: &group)
      return group
    }
    drawClients(of: &group, workload: type, budget: budget)
    let shape = WorkloadShape(of: group, workload: type, nodes: nodes)
    if !arguments.isEmpty, shape.isPaced, !shape.hasRouters, draws.percent(40) {
      group.arguments = queueArguments(for: shape, kind: kind, rate: budget.messagesPerSecond)
    }
    // Simulated queues are so short that a synchronisation would otherwise take a single batch.
    if target.isSimulated, kind == .mirrored, batchDraws.percent(70) {
      group.policy["ha-sync-batch-size"] = .integer(Int64(batchDraws.logarithmic(1, 4)))
    }
    // Slow publishers and queue limits leave fewer messages than workloads usually ask for.
    let drops = !group.arguments.isEmpty || shape.queues.contains { $0.options.messageTTL > .zero }
    if type.minimumConfirmed > 10 { group.minimumConfirmed = drops ? 1 : 10 }
    if hasClientChoices, shape.isPaced, shape.queues.count == 1 {
      group.traffic.resendsUnconfirmed = draws.percent(25)
      group.traffic.acknowledgesAutomatically =
        !shape.needsManualAcks && !shape.hasRouters && !kind.isLog && draws.percent(12)
      group.traffic.isTransient = !shape.hasRouters && draws.percent(12)
    }
    // The first group keeps clients on every node, so that faults of any node meet traffic.
    if target.profile == .real, id > 0 { group.traffic.failsOver = batchDraws.percent(25) }
    return group
  }

  /// The behaviours decide the group's clients, traffic and queue arguments.
  private mutating func drawBehaviours(of group: inout QueueGroup) {
    // The placement decides the members, because the faults have to suit them.
    let excluded = target.unsupportedBehaviours + ["single-replica"]
    var sequence =
      combinations
      ?? CombinationDraws(seed: seed, fixed: excluded.map { WorkloadSettings.Entry($0, 0) })
    let drawn = sequence.next()
    combinations = sequence
    group.workload = CombinedWorkload.name
    group.parameters = CombinedWorkload.parameters.compactMap { parameter in
      drawn.first { $0.name == parameter.name && $0.value != parameter.defaultValue }
    }
    // A short load and a queue limit leave few confirms.
    group.minimumConfirmed = 1
  }

  /// The enabled workloads that the queue type supports, or else those of the target.
  private func supportedWorkloads(on kind: QueueKind) -> [any Workload.Type] {
    for choice in [workloads, target.workloads] {
      let supported = choice.filter { target.supports($0, on: kind) }
      if !supported.isEmpty { return supported }
    }
    return workloads
  }

  private mutating func drawPlacement(of group: inout QueueGroup, kind: QueueKind) {
    group.leader = NodeID(UInt32(draws.uniform(1, nodes)))
    if kind == .mirrored {
      group.mirroring = draws.mirroring(nodes: nodes)
    } else if kind == .quorum {
      var size = 0
      if !survivesNodeLoss, draws.percent(nodes > 3 ? 30 : 6) {
        size = draws.percent(80) && nodes > 3 ? 3 : draws.uniform(1, nodes)
      }
      size = target.groupSize ?? size
      group.groupSize = size >= nodes ? 0 : size
    }
  }

  private mutating func drawClients(
    of group: inout QueueGroup, workload type: any Workload.Type, budget: Budget
  ) {
    var parameters = ParameterDraws(workload: type, target: target)
    parameters.drawCounts(&draws)
    group.parameters = parameters.entries
    let shape = WorkloadShape(of: group, workload: type, nodes: nodes)
    let width = max(1, shape.queues.count)
    var load = self.load(
      rate: max(1, budget.messagesPerSecond / width), clients: budget.connections / width)
    // Every reader of a stream costs as much as all consumers of a queue.
    if group.kinds == [.stream] { load.consumers = min(nodes, load.consumers) }
    if shape.hasSingleActiveConsumer { load.consumers = max(2, load.consumers) }
    // Parameters count clients per node, so fewer than one per node is a traffic choice.
    if load.publishers < nodes, parameters.allowsTraffic(for: [ParameterDraws.publisherCount]) {
      group.traffic.producers = load.publishers
    } else {
      parameters.setPublishers(perNode: max(1, load.publishers / nodes))
    }
    if load.consumers < nodes, parameters.allowsTraffic(for: ParameterDraws.consumerCounts) {
      group.traffic.consumers = load.consumers
    } else {
      parameters.setConsumers(perNode: max(1, load.consumers / nodes), &draws)
    }
    if hasBursts, shape.isPaced { group.traffic.bursts = bursts(for: load, width: width) }
    parameters.drawPace(for: load, allowsClosedLoop: !hasBursts, &draws)
    if group.kinds == [.stream] { parameters.adaptToStream(&draws) }
    group.parameters = parameters.entries
  }

  /// The clients of one queue: fewer than the nodes, or equally many on each.
  private mutating func load(rate: Int, clients: Int) -> ParameterDraws.Load {
    // Each publisher has to publish several times within the deadline of `progress`.
    let mostPublishers = max(1, min(rate * 5, clients / 2, mostConsumers / 2))
    var publishers = draws.percent(60) ? nodes : draws.logarithmic(1, mostPublishers)
    publishers = evened(min(publishers, max(mostPublishers, min(nodes, clients / 2))))
    let most = max(1, min(mostConsumers, clients - publishers))
    let few = min(nodes, most)
    let several = draws.logarithmic(1, most)
    let many = draws.uniform(max(1, most / 2), most)
    let consumers = draws.weighted([(few, 2), (several, 4), (many, 1)])
    return ParameterDraws.Load(rate: rate, publishers: publishers, consumers: evened(consumers))
  }

  private func evened(_ clients: Int) -> Int {
    clients < nodes ? clients : min(32, clients / nodes) * nodes
  }

  private mutating func bursts(for load: ParameterDraws.Load, width: Int) -> Bursts? {
    let scale = target.isSimulated ? 1 : 4
    let before = draws.logarithmic(4, 100) * scale
    let after = draws.logarithmic(16, 500) * scale
    let messages = draws.logarithmic(2, 8 * scale)
    let interval = max(
      1, min(before + after, (before + after) * load.publishers * width / messages))
    guard interval < 1_000 * load.publishers / load.rate else { return nil }
    return Bursts(
      interval: .milliseconds(interval), before: .milliseconds(before), after: .milliseconds(after))
  }

  /// Limits that the group's traffic can reach, except those that the workload sets itself.
  private mutating func queueArguments(
    for shape: WorkloadShape, kind: QueueKind, rate: Int
  ) -> QueueSettings {
    let options = shape.queues.map(\.options)
    var settings = QueueSettings()
    let length = draws.logarithmic(2, max(8, rate * 8))
    if kind.isLog {
      // Retention that overtakes every reader would leave the run inconclusive.
      settings["x-max-age"] = .string("\(draws.uniform(60, 100))s")
      settings["x-stream-max-segment-size-bytes"] = .integer(Int64(length * 1_024))
      return settings
    }
    if arguments.contains("max-length") {
      settings["x-max-length"] = .integer(Int64(length))
    } else if arguments.contains("max-length-bytes") {
      settings["x-max-length-bytes"] = .integer(Int64(length * 1_024))
    }
    let deadLettersSurely = options.contains { $0.deadLettersSurely }
    let hasOverflow = target.queueArguments.contains("overflow") && target.hasOverflow(kind)
    if !settings.isEmpty, !deadLettersSurely, hasOverflow {
      let modes = ["drop-head", "reject-publish"] + (kind == .quorum ? [] : ["reject-publish-dlx"])
      settings["x-overflow"] = .string(draws.pick(modes))
    }
    let hasTTL = arguments.contains("message-ttl") && target.hasMessageTTL(kind)
    if hasTTL, options.allSatisfy({ $0.messageTTL == .zero }) {
      settings["x-message-ttl"] = .integer(Int64(draws.logarithmic(100, 10_000)))
    }
    let limitsDeliveries = options.contains { $0.deliveryLimit > 0 }
    if arguments.contains("delivery-limit"), kind == .quorum, !limitsDeliveries {
      settings["x-delivery-limit"] = .integer(Int64(draws.logarithmic(1, 20)))
    }
    // Nothing witnesses the drops that a leader appends just before it fails. The simulator aims
    // bursts at such moments, so a quorum queue that drops is often inconclusive there.
    if target.isSimulated, kind == .quorum, draws.percent(80) {
      settings["x-message-ttl"] = nil
      if settings["x-overflow"] != nil { settings["x-overflow"] = .string("reject-publish") }
    }
    return settings
  }
}

extension Draws {
  mutating func mirroring(nodes: Int) -> Mirroring {
    let replicas = nodes > 2 && percent(35) ? 2 : 0
    let syncMode: SyncMode = percent(50) ? .manual : .automatic
    let promotion: Promotion = percent(30) ? .whenSynced : .always
    return Mirroring(replicas: replicas, syncMode: syncMode, promoteOnFailure: promotion)
  }
}
