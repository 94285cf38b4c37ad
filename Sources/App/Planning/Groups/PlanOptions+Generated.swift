import Environment
package import Harness
package import Operations
import Scenarios
import Workloads

extension PlanOptions {
  /// The most queue groups that a cell of the default night has.
  private static let drawsPerCell = 12
  /// The cluster size for which the rates of publishers are drawn.
  private static let nodesOfDraws = 3

  var isGenerated: Bool { workload == GeneratedWorkload.self && !omitsDraws }

  /// Whether the run or one of its groups has behaviours, drawn or set.
  package var hasBehaviours: Bool {
    guard groups.isEmpty else { return groups.contains { $0.options.hasBehaviours } }
    return isGenerated || workload == CombinedWorkload.self
  }

  /// The names of `unsupportedBehaviours`.
  package var unsupportedBehaviourNames: [String] {
    Behaviour.all.filter { unsupportedBehaviours.contains($0.parameter.name) }.map(\.name)
  }

  /// Keeps a behaviour out of every draw, unless the user has set it.
  package mutating func exclude(behaviour name: String) {
    for index in groups.indices { groups[index].options.exclude(behaviour: name) }
    if groups.isEmpty, isGenerated, !parameters.contains(where: { $0.name == name }) {
      set(WorkloadSettings.Entry(name, 0))
    }
  }

  /// The parameters that all draws share: the user's, and 0 for each behaviour that would override
  /// a traffic choice or cannot be combined with it.
  private var fixedParameters: [WorkloadSettings.Entry] {
    let prefetch = trafficParameters.prefetch ?? parameters.last { $0.name == "prefetch" }?.value
    let implied = Behaviour.implied(by: traffic, prefetch: prefetch)
    var excluded = Behaviour.all.filter { own in implied.contains { own.conflict(with: $0) != nil }
    }
    .map(\.parameter.name)
    if prefetch != nil { excluded.append("unlimited-prefetch") }
    if trafficParameters.size != nil { excluded.append("mixed-sizes-bytes") }
    return parameters
      + excluded.uniqued().filter { name in !parameters.contains { $0.name == name } }
      .map { WorkloadSettings.Entry($0, 0) }
  }

  /// Whether the run or one of its groups draws behaviours.
  package var drawsBehaviours: Bool {
    groups.isEmpty ? isGenerated : groups.contains { $0.options.isGenerated }
  }

  /// The same options with a drawn combination in place of each use of the workload `generated`.
  /// Without groups, each of the queues of a type gets a group, which all types share.
  func withDrawnBehaviours() -> PlanOptions {
    var drawn = self
    if groups.isEmpty {
      var own = self
      own.queueLayers = []
      drawn.queuesOfKind = 1
      drawn.groups = (0..<queuesOfKind).map { id in
        var group = ScenarioGroup(id: id, kinds: kinds)
        // The steps of other scenarios rely on n1 leading.
        if scenario.drawnFaults > 0 { group.leader = NodeID(UInt32(id % cluster.nodes + 1)) }
        return GroupOptions(written: group, options: own)
      }
    }
    // The scenarios of a night continue one sequence, so that it repeats few pairs.
    let night = ["generated"] + ScenarioLibrary.suite + ["busy-links", "isolated-follower"]
    let place = night.firstIndex(of: scenario.name)
    let first = (place ?? 0) * max(Self.drawsPerCell, drawn.groups.count)
    var sequences: [[WorkloadSettings.Entry]: CombinationDraws] = [:]
    for index in drawn.groups.indices where drawn.groups[index].options.isGenerated {
      let fixed = drawn.groups[index].options.fixedParameters
      var draws = sequences[fixed] ?? CombinationDraws(seed: seed, fixed: fixed)
      if sequences[fixed] == nil { for _ in 0..<first { _ = draws.next() } }
      let entries = draws.next().filter {
        fixed.contains($0) || !unsupportedBehaviours.contains($0.name)
      }
      sequences[fixed] = draws
      drawn.groups[index].options.use(CombinedWorkload.self)
      for entry in entries + [publishInterval(of: entries, fixed: fixed)].compactMap(\.self) {
        drawn.groups[index].options.set(entry)
      }
    }
    if groups.isEmpty, let kept = groupOfScenarioClients(id: drawn.groups.count) {
      drawn.groups.append(kept)
    }
    return drawn
  }

  /// Every node has publishers, so those of a larger cluster publish less often. Each queue then
  /// gets the rate for which its behaviours are drawn. Nil if the draw needs no change.
  private func publishInterval(of draw: [WorkloadSettings.Entry], fixed: [WorkloadSettings.Entry])
    -> WorkloadSettings.Entry?
  {
    let name = "publish-interval-ns"
    guard cluster.nodes > Self.nodesOfDraws, !fixed.contains(where: { $0.name == name }),
      let interval = draw.last(where: { $0.name == name })?.value
        ?? CombinedWorkload.parameters.first(where: { $0.name == name })?.defaultValue
    else { return nil }
    let milliseconds = interval / 1_000_000 * Int64(cluster.nodes) / Int64(Self.nodesOfDraws)
    return WorkloadSettings.Entry(name, milliseconds * 1_000_000)
  }

  /// The queues and workload of a scenario that exercises replication rules; nil for any other.
  /// Its steps are timed for those clients, and a draw may leave a queue idle when it matters.
  private func groupOfScenarioClients(id: Int) -> GroupOptions? {
    guard !scenario.exercises.isEmpty,
      let named = try? scenario.workload(among: WorkloadCatalogue.all),
      named.type != GeneratedWorkload.self
    else { return nil }
    var own = self
    own.queueLayers = []
    own.use(named.type)
    for entry in named.settings { own.set(entry) }
    var group = ScenarioGroup(id: id, kinds: kinds)
    group.queues = scenario.queues ?? 1
    return GroupOptions(written: group, options: own)
  }

  /// The behaviours that a system lacks, by their parameters. `refusals` counts its objections to a
  /// plan.
  package static func behaviours(
    unsupportedOn kinds: [QueueKind], refusals: (TestPlan) -> Int
  ) -> [String] {
    var base = PlanOptions()
    base.kinds = kinds
    base.use(CombinedWorkload.self)
    let usual = refusals(base.plan())
    return Behaviour.all.filter { behaviour in
      var probe = base
      probe.set(behaviour.example)
      let supplier = Behaviour.all.first { behaviour.need.map($0.traits.contains) == true }
      if behaviour.need == .limit, let supplier { probe.set(supplier.example) }
      return refusals(probe.plan()) > usual
    }.map(\.parameter.name)
  }
}

extension Behaviour {
  /// The behaviours that traffic choices amount to, as far as they exclude others.
  fileprivate static func implied(by traffic: Traffic, prefetch: Int64?) -> [Behaviour] {
    let choices = [
      ("auto-ack", traffic.acknowledgesAutomatically), ("resends", traffic.resendsUnconfirmed),
      ("unlimited-prefetch", prefetch == 0),
    ]
    return all.filter { behaviour in choices.contains { $0.1 && $0.0 == behaviour.name } }
  }
}

extension Traffic {
  /// With the delivery choices that a workload's behaviours make set to `isOn`.
  func setting(choicesOf workload: WorkloadPlan, to isOn: Bool) -> Traffic {
    guard WorkloadCatalogue.named(workload.name) == CombinedWorkload.self else { return self }
    var traffic = self
    let own = CombinedWorkload.traffic(with: workload.settings)
    for choice in [
      \Traffic.resendsUnconfirmed, \.acknowledgesAutomatically, \.isTransient, \.failsOver,
    ]
    where own[keyPath: choice] {
      traffic[keyPath: choice] = isOn
    }
    return traffic
  }
}

extension WorkloadProblem {
  /// Behaviours that cannot be combined, or that a stream cannot have.
  static func ofBehaviours(in plan: TestPlan) -> WorkloadProblem? {
    guard plan.groups.isEmpty else { return ofGroups(in: plan) { ofBehaviours(in: $0) } }
    guard plan.queues.contains(where: { $0.usage != nil }) else { return nil }
    if plan.hasStreams {
      return WorkloadProblem(
        settings: [], description: "streams have no behaviours; use another workload or queue type")
    }
    let behaviours = CombinedWorkload.behaviours(in: plan.workload.settings)
    let prefetch = plan.workload.settings.entries.first { $0.name == "prefetch" }?.value
    let implied = Behaviour.implied(by: plan.traffic, prefetch: prefetch).map { ($0, Int64(1)) }
    for (one, value) in behaviours {
      for (other, otherValue) in behaviours + implied {
        guard let reason = one.conflict(with: other) else { continue }
        return WorkloadProblem(
          settings: [.init(one.parameter.name, value), .init(other.parameter.name, otherValue)],
          description: "\(one.name) cannot be combined with \(other.name): \(reason)")
      }
    }
    return nil
  }
}
