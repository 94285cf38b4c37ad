import Harness
import Operations
import Scenarios

/// Changes a draft at random, and keeps only results that are valid, survivable and affordable.
struct DraftMutator {
  private enum Change {
    case addEpisode, removeEpisode, replaceEpisode, moveEpisode, repeatEpisode
    case addGroup, removeGroup, replaceGroup, redrawGroup, redrawSetting
    case environment
  }

  private static let changes: [(Change, Int)] = [
    (.addEpisode, 4), (.removeEpisode, 3), (.replaceEpisode, 3), (.moveEpisode, 3),
    (.repeatEpisode, 1), (.addGroup, 1), (.removeGroup, 1), (.replaceGroup, 2), (.redrawGroup, 2),
    (.redrawSetting, 2), (.environment, 3),
  ]
  private static let attempts = 20

  private let parent: ScenarioDraft
  private let target: GenerationTarget
  /// The limits of the target, or the parent's cost where the user's options make that higher.
  private let affordable: GroupCost
  private var builder: DraftBuilder
  private var draws: Draws

  init(parent: ScenarioDraft, target: GenerationTarget, seed: UInt64) {
    let cost = target.cost(of: parent.groups, nodes: parent.nodes)
    affordable = GroupCost(
      messagesPerSecond: max(cost.messagesPerSecond, Double(target.limits.messagesPerSecond)),
      connections: max(cost.connections, target.limits.connections))
    builder = DraftBuilder(parent, target: target)
    draws = Draws(seed: seed, stream: .mutation)
    self.parent = parent
    self.target = target
  }

  mutating func mutation() -> ScenarioDraft? {
    // A real run is too expensive to spend on one small change.
    var missing = target.isSimulated ? draws.uniform(1, 3) : 3
    for _ in 0..<Self.attempts where missing > 0 {
      let before = builder
      apply(draws.weighted(Self.changes))
      if keep(orRevertTo: before) { missing -= 1 }
    }
    return result
  }

  mutating func crossover(with other: ScenarioDraft) -> ScenarioDraft? {
    for var group in draws.subset(of: other.groups, percent: 50) {
      let before = builder
      let nodes = parent.nodes
      group.id = unusedGroupID
      group.leader = NodeID(min(group.leader.rawValue, UInt32(nodes)))
      if group.groupSize >= nodes { group.groupSize = 0 }
      if nodes <= 2 { group.mirroring?.replicas = 0 }
      let count = builder.base.groups.count
      if count < target.limits.groups, draws.percent(30) {
        builder.base.groups.append(group)
      } else {
        builder.base.groups[draws.uniform(0, count - 1)] = group
      }
      keep(orRevertTo: before)
    }
    // Targets and times of an episode suit only the cluster for which it was drawn.
    if other.nodes == parent.nodes, other.netTick == parent.netTick {
      let episodes = DraftBuilder(other, target: target).episodes
      for episode in draws.subset(of: episodes, percent: 40) {
        let before = builder
        if draws.percent(50) { removeEpisode() }
        builder.episodes.append(episode)
        keep(orRevertTo: before)
      }
    }
    return result
  }

  private var result: ScenarioDraft? {
    guard isValid else { return nil }
    let draft = builder.draft
    return draft == parent ? nil : draft
  }

  private var isValid: Bool {
    let groups = builder.base.groups
    guard (1...target.limits.groups).contains(groups.count), !builder.episodes.isEmpty,
      builder.hasValidSchedule
    else { return false }
    let cost = target.cost(of: groups, nodes: parent.nodes)
    let draft = builder.draft
    let scenario = draft.scenario
    return cost.messagesPerSecond <= affordable.messagesPerSecond
      && cost.connections <= affordable.connections && scenario.fewestNodes <= draft.nodes
      && scenario.kinds.allSatisfy { draft.kinds.contains($0) }
  }

  @discardableResult
  private mutating func keep(orRevertTo before: DraftBuilder) -> Bool {
    if isValid { return true }
    builder = before
    return false
  }

  private var unusedGroupID: Int {
    let used = builder.base.groups.map(\.id)
    return (0...used.count).first { !used.contains($0) } ?? used.count
  }

  private mutating func apply(_ change: Change) {
    let index = draws.uniform(0, builder.base.groups.count - 1)
    let group = builder.base.groups[index]
    switch change {
    case .addEpisode: addEpisode()
    case .removeEpisode: removeEpisode()
    case .replaceEpisode:
      removeEpisode()
      addEpisode()
    case .moveEpisode:
      if let episode = removeEpisode() { addMoved(episode) }
    case .repeatEpisode:
      if !builder.episodes.isEmpty { addMoved(draws.pick(builder.episodes)) }
    case .addGroup:
      let added = drawGroup(id: unusedGroupID, costing: group)
      builder.base.groups.append(added)
    case .removeGroup: builder.base.groups.remove(at: index)
    case .replaceGroup, .redrawGroup:
      let drawn = drawGroup(
        id: group.id, costing: group, like: change == .redrawGroup ? group : nil)
      builder.base.groups[index] = drawn
    case .redrawSetting:
      let changed = redrawSetting(of: group)
      builder.base.groups[index] = changed
    case .environment: redrawEnvironment()
    }
  }

  private mutating func addEpisode() {
    var generator = EpisodeGenerator(for: builder.draft, on: target, seed: draws.seed())
    builder.addEpisodes(1, from: &generator)
  }

  @discardableResult
  private mutating func removeEpisode() -> FaultEpisode? {
    guard !builder.episodes.isEmpty else { return nil }
    let index = draws.uniform(0, builder.episodes.count - 1)
    return builder.episodes.remove(at: index)
  }

  private mutating func addMoved(_ episode: FaultEpisode) {
    let distance = draws.logarithmic(target.limits.shortestFault, 8_000)
    let start = episode.start + (draws.percent(50) ? distance : -distance)
    builder.episodes.append(episode.moved(to: max(300, start)))
  }

  /// A group with between half and twice the message rate of `reference`.
  private mutating func drawGroup(
    id: Int, costing reference: QueueGroup, like model: QueueGroup? = nil
  ) -> QueueGroup {
    let nodes = parent.nodes
    let rate = Int(target.cost(of: [reference], nodes: nodes).messagesPerSecond)
    let others = builder.base.groups.filter { $0.id != id }
    let budget = GroupGenerator.Budget(
      messagesPerSecond: draws.logarithmic(rate / 2, rate * 2),
      connections: affordable.connections - target.cost(of: others, nodes: nodes).connections)
    var generator = GroupGenerator(target: target, nodes: nodes, seed: draws.seed())
    return generator.group(id: id, budget: budget, like: model)
  }

  /// Changes the placement, the queue arguments or one parameter of a group.
  private mutating func redrawSetting(of group: QueueGroup) -> QueueGroup {
    let donor = drawGroup(id: group.id, costing: group, like: group)
    var changed = group
    let declared = target.workload(named: group.workload)?.parameters.map(\.name) ?? []
    let names = declared.filter { ParameterDraws.isIndependent($0) }
    if draws.percent(25) {
      changed.leader = donor.leader
      changed.groupSize = donor.groupSize
      changed.mirroring = donor.mirroring
    } else if names.isEmpty || draws.percent(30) {
      // Which arguments a workload allows can depend on its parameters.
      changed.arguments = donor.arguments
      changed.parameters = donor.parameters
      changed.traffic = donor.traffic
      changed.minimumConfirmed = donor.minimumConfirmed
    } else {
      let name = draws.pick(names)
      let all =
        group.parameters.filter { $0.name != name }
        + donor.parameters.filter { $0.name == name }
      changed.parameters = declared.compactMap { wanted in all.first { $0.name == wanted } }
      changed.traffic.acknowledgesAutomatically = false
      changed.arguments["x-delivery-limit"] = nil
    }
    return changed
  }

  private mutating func redrawEnvironment() {
    if target.isSimulated {
      var options = builder.base.simulator ?? SimulatorOptions.generated
      for setting in draws.subset(of: SimulatorSetting.allCases, percent: 15) {
        options.redraw(setting, nodes: parent.nodes, using: &draws.generator)
      }
      builder.base.simulator = options
    } else if target.tunesBroker, draws.percent(50) {
      builder.base.rabbitmqConf = draws.raftSettings()
    } else if !target.partitionModes.isEmpty {
      builder.base.partitionHandling = draws.pick(target.partitionModes)
    }
  }
}
