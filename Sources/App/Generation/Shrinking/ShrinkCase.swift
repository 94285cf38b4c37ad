import Environment
package import Harness
package import Operations
package import Scenarios

/// A failing scenario, with the edits that may make it smaller.
///
/// Gains put faults first, then queues and nodes, then time and settings.
package struct ShrinkCase: Shrinkable {
  /// A change of the scenario. Steps are named by their ids in the original.
  package enum Edit: Hashable, Sendable {
    /// Also removes the recovery steps that are left without a fault.
    case removeStep(FaultID)
    case pinTrigger(FaultID)
    case pinTarget(FaultID)
    /// The time between a step and the one before it.
    case gap(FaultID, Duration)
    /// The length of the load after the last step.
    case tail(Duration)
    case noLoadExtension
    case removeGroup(Int)
    case group(Int, GroupEdit)
    case nodes(Int)
    case defaultPartitionHandling, defaultNetTick
    case removeConfLine(String)
    case removePlugin(String)
    case removeAdvancedSetting(AdvancedSetting)
    case defaultSimulatorSetting(SimulatorSetting)
  }

  /// The scenario as it is run and written.
  package private(set) var draft: ScenarioDraft

  private var steps: StepList
  private var observation: ShrinkObservation
  private let target: GenerationTarget
  private let isValid: @Sendable (ScenarioDraft) -> Bool

  /// `isValid` says whether a draft can be run at all.
  package init(
    _ draft: ScenarioDraft, observation: ShrinkObservation, target: GenerationTarget,
    isValid: @escaping @Sendable (ScenarioDraft) -> Bool
  ) {
    self.draft = draft
    self.observation = observation
    self.target = target
    self.isValid = isValid
    steps = StepList(draft.steps)
    observe(observation)
  }

  /// Takes what a failing run of `draft` has shown.
  package mutating func observe(_ observation: ShrinkObservation) {
    self.observation = observation
    steps.observe(observation.steps)
  }

  package var simplifications: [Simplification<Edit>] {
    stepSimplifications + groupSimplifications + timeSimplifications + settingSimplifications
  }

  package func applying(_ edits: [Edit]) -> ShrinkCase? {
    var result = self
    var removed: [FaultID] = []
    for edit in edits {
      if case .removeStep(let id) = edit { removed.append(id) } else { result.apply(edit) }
    }
    result.steps.remove(removed)
    // Times are relative to the steps that remain.
    for case .gap(let id, let gap) in edits {
      let saved = result.steps.shortenGap(before: id, to: gap)
      result.draft.load -= saved
    }
    for case .tail(let tail) in edits {
      result.draft.load = min(result.draft.load, result.steps.latestStart + tail)
    }
    result.draft.steps = result.steps.renumbered
    // A scenario that asks more of its queues than they promise would fail for another reason.
    guard result.draft != draft, !result.draft.groups.isEmpty,
      result.draft.groups.allSatisfy({ !$0.kinds.isEmpty }),
      result.brokenRules <= brokenRules,
      isValid(result.draft)
    else { return nil }
    return result
  }

  /// Whether one run can carry these groups without overloading the cluster.
  package func affords(_ groups: [QueueGroup]) -> Bool {
    let cost = target.cost(of: groups, nodes: draft.nodes)
    return cost.connections <= target.limits.connections * 3 / 4
      && cost.messagesPerSecond <= Double(target.limits.messagesPerSecond) * 3 / 4
  }

  /// The case with three times the queues, each of which has its own chance to fail. Nil if it has
  /// several groups, or one run could not carry them.
  package func tripled(deadlines: Deadlines?) -> ShrinkCase? {
    var result = self
    result.draft.groups[0].queues *= 3
    result.draft.deadlines = deadlines
    let fits = draft.groups.count == 1 && affords(result.draft.groups) && isValid(result.draft)
    return fits ? result : nil
  }

  /// The case with a step that delays the callers of a function around the time of its crash.
  package func holding(_ function: ErlangFunction, on node: NodeID) -> ShrinkCase? {
    let crash = min(observation.violationTime ?? draft.load, draft.load).inWholeMilliseconds
    let start = max(.zero, crash - .seconds(10))
    let length = crash - start + .seconds(5)
    let options = FaultOptions().setting(.holdTime, to: .milliseconds(200))
      .setting(.callTimeout, to: length).setting(.repeatTime, to: length)
    var held = draft
    held.steps.append(
      FaultStep(
        id: FaultID(UInt32(draft.steps.count)), trigger: .at(start),
        fault: .atCall(.hold, .node(node), function, options),
        isOptional: draft.steps.contains(where: \.isOptional)))
    guard target.faults.contains(.holdAtCall), isValid(held) else { return nil }
    return ShrinkCase(held, observation: observation, target: target, isValid: isValid)
  }

  private var brokenRules: Int { Survivability.violations(of: draft, on: target).count }

  private mutating func apply(_ edit: Edit) {
    switch edit {
    case .removeStep, .gap, .tail: break
    case .pinTrigger(let id):
      for index in steps.entries.indices where steps.entries[index].id == id {
        steps.entries[index].pinTrigger()
      }
    case .pinTarget(let id):
      for index in steps.entries.indices where steps.entries[index].id == id {
        steps.entries[index].pinTarget()
      }
    case .removeGroup(let id): draft.groups.removeAll { $0.id == id }
    case .group(let id, let change):
      for index in draft.groups.indices where draft.groups[index].id == id {
        change.apply(to: &draft.groups[index])
      }
    case .nodes(let count):
      draft.nodes = min(count, draft.nodes)
      for index in draft.groups.indices {
        if draft.groups[index].groupSize >= count { draft.groups[index].groupSize = 0 }
        if draft.groups[index].leader.rawValue > count { draft.groups[index].leader = NodeID(1) }
      }
    case .noLoadExtension: draft.loadExtension = .zero
    case .defaultPartitionHandling: draft.partitionHandling = nil
    case .defaultNetTick: draft.netTick = Scenario.usualNetTick
    case .removeConfLine(let line): draft.rabbitmqConf.removeAll { $0 == line }
    case .removeAdvancedSetting(let entry): draft.advancedConfig.removeAll { $0 == entry }
    case .removePlugin(let name): draft.plugins.removeAll { $0 == name }
    case .defaultSimulatorSetting(let setting): draft.simulator?[setting] = setting.defaultValue
    }
  }

  private var stepSimplifications: [Simplification<Edit>] {
    // Most failures need about two faults.
    let faults = steps.entries.count { $0.began != nil && !$0.isRecovery }
    let faultRisk = min(0.5, max(0.1, 2 / Double(max(1, faults))))
    // Without the final restart Mnesia stays partitioned, and nothing can be proved lost.
    let needsRestart = OperatorRestart(for: draft, on: target).isNeeded(after: draft.steps)
    let restart = steps.entries.suffix(2).filter {
      needsRestart && ($0.step.fault.kind.stopsNode || $0.step.fault.kind.startsNode)
    }
    var found: [Simplification<Edit>] = []
    for (entry, ended) in zip(steps.entries, steps.endedFaults) {
      guard let began = entry.began else {
        found.append(Simplification(.removeStep(entry.id), gain: 40, risk: 0.01))
        continue
      }
      let isLate = observation.violationTime.map { began > $0 } ?? false
      if restart.contains(where: { $0.id == entry.id }) {
        found.append(Simplification(.removeStep(entry.id), gain: 8, risk: 0.85))
      } else if ended.isEmpty {
        let risk = !isLate ? faultRisk : observation.isCrash ? 0.01 : faultRisk / 3
        found.append(Simplification(.removeStep(entry.id), gain: 40, risk: risk))
      } else {
        found.append(Simplification(.removeStep(entry.id), gain: 8, risk: isLate ? 0.3 : 0.6))
      }
      if entry.fixedTime == nil {
        found.append(Simplification(.pinTrigger(entry.id), gain: 4, risk: 0.2))
      }
      if entry.hasRandomTarget || entry.hasDynamicTarget {
        found.append(Simplification(.pinTarget(entry.id), gain: 4, risk: 0.05))
      }
    }
    return found
  }

  private var groupSimplifications: [Simplification<Edit>] {
    let suspects = draft.groups.filter { group in
      let hasKind = observation.failingKind.map { group.kinds.contains($0) } ?? true
      let failing = observation.failingGroups
      return hasKind && (failing.isEmpty || failing.contains(group.id))
    }.map(\.id)
    var found: [Simplification<Edit>] = []
    for group in draft.groups {
      let isSuspect = suspects.contains(group.id)
      if draft.groups.count > 1 {
        let risk = isSuspect ? 0.8 / Double(suspects.count) : observation.isCrash ? 0.02 : 0.05
        found.append(Simplification(.removeGroup(group.id), gain: 15, risk: risk))
      }
      let parameters = target.workload(named: group.workload)?.parameters ?? []
      let changes = GroupEdit.simplifications(
        of: group, failing: observation.failingKind, parameters: parameters)
      // The settings of a group that will probably go matter little.
      let weight = 1 / Double(draft.groups.count)
      found += changes.map {
        Simplification<Edit>(.group(group.id, $0.edit), gain: $0.gain * weight, risk: $0.risk)
      }
    }
    return found
  }

  private var timeSimplifications: [Simplification<Edit>] {
    var found: [Simplification<Edit>] = []
    if observation.isCrash, let crash = observation.violationTime, crash < draft.load {
      let last = steps.entries.compactMap(\.began).filter { $0 <= crash }.max() ?? .zero
      let needed = (crash - last).inWholeMilliseconds + .seconds(5)
      found.append(Simplification(.tail(needed), gain: 15, risk: 0.02))
      found.append(Simplification(.noLoadExtension, gain: 15, risk: 0.01))
    }
    let tail = draft.load - steps.latestStart
    if tail > .seconds(4) { found.append(Simplification(.tail(.seconds(3)), gain: 4, risk: 0.4)) }
    if tail > .seconds(8) {
      found.append(Simplification(.tail((tail / 2).inWholeMilliseconds), gain: 2, risk: 0.3))
    }
    for (entry, gap) in zip(steps.entries, steps.gaps ?? []) where gap > .seconds(3) {
      let half = (gap / 2).inWholeMilliseconds
      found.append(Simplification(.gap(entry.id, half), gain: min(3, half.seconds / 4), risk: 0.4))
    }
    return found
  }

  private var settingSimplifications: [Simplification<Edit>] {
    var edits: [Edit] = []
    if (draft.partitionHandling ?? .ignore) != .ignore { edits.append(.defaultPartitionHandling) }
    if draft.netTick != Scenario.usualNetTick { edits.append(.defaultNetTick) }
    edits += draft.rabbitmqConf.map { Edit.removeConfLine($0) }
    edits += draft.advancedConfig.map { Edit.removeAdvancedSetting($0) }
    edits += draft.plugins.map { Edit.removePlugin($0) }
    // Settings that are never generated decide how a run is checked.
    for setting in draft.simulator?.changed ?? [] where setting.drawn != nil {
      edits.append(.defaultSimulatorSetting(setting))
    }
    var found = edits.map { Simplification($0, gain: 1.5, risk: 0.25) }
    if draft.nodes > Scenario.usualNodes {
      found.append(Simplification(.nodes(Scenario.usualNodes), gain: 8, risk: 0.4))
    } else if draft.nodes > 1 {
      found.append(Simplification(.nodes(1), gain: 4, risk: 0.8))
    }
    return found
  }
}

extension Duration {
  var inWholeMilliseconds: Duration { .milliseconds(nanoseconds / 1_000_000) }
}
