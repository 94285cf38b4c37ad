import Harness
import Operations
import Scenarios
import Workloads

/// A draft with its faults as episodes. It derives what follows from them: the order of the steps,
/// the operator's restart and the length of the load.
struct DraftBuilder {
  /// The cluster and the queue groups.
  private let base: ScenarioDraft
  private var episodes: [FaultEpisode] = []
  private let target: GenerationTarget

  init(_ base: ScenarioDraft, target: GenerationTarget) {
    self.base = base
    self.target = target
  }

  var draft: ScenarioDraft {
    var draft = scheduled
    unifyPromotion(in: &draft)
    liftDefaultDeliveryLimit(in: &draft)
    fitSnapshotChunks(in: &draft)
    // Replacing a node needs a working cluster.
    if draft.steps.contains(where: { $0.fault.kind == .replaceNode }) {
      draft.simulator?[.muteLeaders] = 0
    }
    let lastStep = draft.steps.map(\.latestAction).max() ?? .zero
    // The run repairs what is still broken one second after the last step.
    draft.load = lastStep + .seconds(2)
    guard target.hasMilestones else {
      draft.load += .seconds(10)
      return draft
    }
    // The load goes on until the cluster has been stable for long enough to test `progress`.
    let cluster = ClusterPlan(
      nodes: draft.nodes, partitionHandling: .ignore, netTick: draft.netTick, bootDeadline: .zero)
    let quiet = LivenessPlan(cluster: cluster, queues: []).progressDeadline + LivenessPlan.margin
    let boots = Duration.milliseconds(target.limits.bootTime * 2)
    draft.claimsLiveness = true
    draft.loadExtension = quiet * 2 + boots
    return draft
  }

  /// Whether the schedule is affordable and survivable.
  var hasValidSchedule: Bool {
    let limits = target.limits
    let length = limits.scheduleLength(netTick: base.netTick)
    let isInTime = episodes.allSatisfy { episode in
      episode.steps.allSatisfy { $0.trigger.latest.inMilliseconds <= length }
    }
    guard isInTime else { return false }
    let draft = scheduled
    let boots = draft.steps.reduce(0) { $0 + self.boots(after: $1.fault) }
    let upgrades = draft.steps.filter { $0.fault.kind == .upgrade }.count
    let steps = draft.steps.count { !$0.fault.kind.staysInsideNode }
    return steps <= limits.steps && boots <= limits.boots && upgrades <= 1
      && Survivability.violations(of: draft, on: target).isEmpty
  }

  /// Adds an episode unless it is empty or makes the schedule invalid.
  @discardableResult
  mutating func add(_ episode: FaultEpisode) -> Bool {
    guard !episode.steps.isEmpty else { return false }
    episodes.append(episode)
    if hasValidSchedule { return true }
    episodes.removeLast()
    return false
  }

  /// Adds up to `count` episodes.
  mutating func addEpisodes(_ count: Int, from generator: inout EpisodeGenerator) {
    var missing = count
    for _ in 0..<(10 + 4 * count) {
      if missing == 0 { return }
      let episode = generator.next(beside: episodes)
      if add(episode) { missing -= 1 }
    }
  }

  private var scheduled: ScenarioDraft {
    var draft = base
    draft.steps = OperatorRestart(for: base, on: target).appended(to: FaultEpisode.merge(episodes))
    return draft
  }

  /// Nodes that start together boot in parallel, so a whole cluster counts as three.
  private func boots(after fault: Fault) -> Int {
    let kind = fault.kind
    guard !kind.isRestoring, kind.endedBy == .start || kind.startsNode || kind.damagesDisk else {
      return 0
    }
    if fault.target == .all { return min(3, base.nodes) }
    if fault.target == .minority { return (base.nodes - 1) / 2 }
    return fault.target?.members.count ?? 0
  }

  /// Checkers count a message that the broker's default limit drops as lost, so quorum queues whose
  /// consumers give messages back get a limit that no run reaches.
  private func liftDefaultDeliveryLimit(in draft: inout ScenarioDraft) {
    guard target.hasDefaultDeliveryLimit, target.queueArguments.contains("delivery-limit") else {
      return
    }
    for (index, group) in draft.groups.enumerated() where group.kinds == [.quorum] {
      guard group.workload != CombinedWorkload.name, group.arguments["x-delivery-limit"] == nil,
        let shape = target.shape(of: group, nodes: draft.nodes),
        shape.needsManualAcks || group.parameters.contains(where: { $0.name.hasSuffix("-mille") }),
        shape.queues.allSatisfy({ $0.options.deliveryLimit == 0 && $0.options.deadLetters == nil })
      else { continue }
      draft.groups[index].arguments["x-delivery-limit"] = .integer(1_000_000_000)
    }
  }

  /// `set-mirroring` applies to all mirrored queues, and checkers assume that a queue's promotion
  /// rule does not change.
  private func unifyPromotion(in draft: inout ScenarioDraft) {
    guard draft.steps.contains(where: { $0.fault.kind == .setMirroring }),
      let promotion = draft.groups.compactMap(\.mirroring).first?.promoteOnFailure
    else { return }
    for index in draft.groups.indices {
      draft.groups[index].mirroring?.promoteOnFailure = promotion
    }
    for index in draft.steps.indices {
      guard case .setMirroring(var policy) = draft.steps[index].fault else { continue }
      policy.promoteOnFailure = promotion
      draft.steps[index].fault = .setMirroring(policy)
    }
  }
}

/// Each chunk of a snapshot takes a round trip. Ten of the largest messages must arrive within ten
/// seconds, or a replica that is catching up would look stuck.
private func fitSnapshotChunks(in draft: inout ScenarioDraft) {
  guard let options = draft.simulator else { return }
  let sizes = draft.groups.flatMap(\.parameters).filter {
    ["payload-max-bytes", "mixed-sizes-bytes"].contains($0.name)
  }
  let needed = Int(sizes.map(\.value).max() ?? 0) * options[.latency] / 500
  draft.simulator?[.snapshotChunkBytes] = max(options[.snapshotChunkBytes], needed)
}
