package import Scenarios
import Harness
import Operations

/// Fault steps that keep their original ids while others are removed, with what a run did for each.
struct StepList: Sendable {
  /// A step, and when and where it began in the last failing run.
  struct Entry: Sendable {
    var step: FaultStep
    /// From the start of the load; nil if the step was skipped or the run ended first.
    var began: Duration?
    var nodes: [NodeID] = []

    var id: FaultID { step.id }
    var isRecovery: Bool { step.fault.kind.isRestoring }

    /// The nodes that its target resolved to, as a target.
    var resolvedTarget: FaultTarget? {
      guard let first = nodes.first, began != nil else { return nil }
      return nodes.count == 1 ? .node(first) : .list(nodes.map { FaultTarget.node($0) })
    }

    /// Whether the target depends on the seed and on the step's number.
    var hasRandomTarget: Bool {
      (step.fault.target?.members ?? []).contains { target in
        switch target {
        case .random, .minority, .mirror: true
        default: false
        }
      }
    }

    /// Whether the target depends on the state of the cluster.
    var hasDynamicTarget: Bool {
      (step.fault.target?.members ?? []).contains { target in
        switch target {
        case .leader, .oldestMirror, .trigger: true
        default: false
        }
      }
    }

    var fixedTime: Duration? {
      if case .at(let time) = step.trigger { time } else { nil }
    }

    mutating func pinTarget() {
      guard step.fault.target != nil, let target = resolvedTarget else { return }
      step.fault = step.fault.aimed(at: target)
    }

    mutating func pinTrigger() {
      guard let began, fixedTime == nil else { return }
      if step.fault.target?.members.contains(.trigger) == true { pinTarget() }
      step.trigger = .at(began)
      step.armedFrom = nil
    }
  }

  var entries: [Entry]

  init(_ steps: [FaultStep]) {
    entries = steps.map { Entry(step: $0) }
  }

  mutating func observe(_ steps: [ShrinkObservation.Step]) {
    for index in entries.indices {
      let seen = steps.first { $0.index == index }
      entries[index].began = seen.map { max(.zero, $0.began).inWholeMilliseconds }
      entries[index].nodes = seen?.nodes ?? []
    }
  }

  var latestStart: Duration { entries.map(\.step.trigger.latest).max() ?? .zero }

  /// The steps with ids from zero, and their references to match.
  var renumbered: [FaultStep] {
    func number(_ id: FaultID) -> FaultID {
      FaultID(UInt32(entries.firstIndex { $0.id == id } ?? 0))
    }
    return entries.map { $0.step.renumbered(by: number) }
  }

  /// For each entry, the earlier faults that it ends.
  var endedFaults: [[FaultID]] {
    var active: [Entry] = []
    var ended: [[FaultID]] = []
    for entry in entries {
      let ids = active.filter { Self.ends(entry, $0) }.map(\.id)
      ended.append(ids)
      active = active.compactMap { fault -> Entry? in
        guard ids.contains(fault.id), entry.began != nil else { return fault }
        var rest = fault
        rest.nodes.removeAll { entry.nodes.contains($0) }
        return entry.step.fault.kind == .heal || rest.nodes.isEmpty ? nil : rest
      }
      if entry.step.fault.kind.endedBy != nil { active.append(entry) }
    }
    return ended
  }

  private static func ends(_ recovery: Entry, _ fault: Entry) -> Bool {
    guard fault.step.fault.kind.endedBy == recovery.step.fault.kind else { return false }
    if case .heal(let id) = recovery.step.fault { return id == nil || id == fault.id }
    if recovery.step.fault.target?.members.contains(.sameAs(fault.id)) == true { return true }
    return recovery.nodes.contains { fault.nodes.contains($0) }
  }

  /// Removes steps, and the recovery steps that end nothing else. A step that refers to a removed
  /// one gets the time or the nodes of the last run instead, or is removed too if it did not begin.
  mutating func remove(_ ids: [FaultID]) {
    if ids.isEmpty { return }
    var removed: [Entry] = []
    var kept: [Entry] = []
    for (entry, ended) in zip(entries, endedFaults) {
      let isOrphan = !ended.isEmpty && ended.allSatisfy { id in removed.contains { $0.id == id } }
      if !ids.contains(entry.id), !isOrphan, let detached = Self.detach(entry, from: removed) {
        kept.append(detached)
      } else {
        removed.append(entry)
      }
    }
    entries = kept
  }

  private static func detach(_ original: Entry, from removed: [Entry]) -> Entry? {
    var entry = original
    // Renumbering would change the random choice.
    if entry.hasRandomTarget { entry.pinTarget() }
    for other in removed {
      if entry.step.fault == .heal(other.id) { return nil }
      if entry.step.fault.target?.members.contains(.sameAs(other.id)) == true {
        if entry.resolvedTarget == nil { return nil }
        entry.pinTarget()
      }
      if case .on(.proved(let id), _, _) = entry.step.trigger, id == other.id {
        if entry.began == nil { return nil }
        entry.pinTrigger()
      }
      if entry.step.armedFrom == .step(other.id) {
        guard let time = other.began else { return nil }
        entry.step.armedFrom = .time(time)
      }
    }
    return entry
  }

  /// The time before each step; nil unless all steps have fixed times in ascending order.
  var gaps: [Duration]? {
    let times = entries.compactMap(\.fixedTime)
    guard times.count == entries.count, times == times.sorted() else { return nil }
    return zip([Duration.zero] + times, times).map { $1 - $0 }
  }

  /// Starts a step and all later ones earlier, and returns by how much.
  mutating func shortenGap(before id: FaultID, to gap: Duration) -> Duration {
    guard let gaps, let first = entries.firstIndex(where: { $0.id == id }), gaps[first] > gap
    else { return .zero }
    let saved = gaps[first] - gap
    for index in first..<entries.count {
      entries[index].step.trigger = .at(entries[index].step.trigger.latest - saved)
    }
    return saved
  }
}

extension Fault {
  func aimed(at target: FaultTarget) -> Fault {
    kind.form.fault(target, parameter, options: options) ?? self
  }
}

extension ScenarioDraft {
  /// With the nodes and times of a run in place of triggers and of targets such as `leader`.
  package func pinned(to observed: [ShrinkObservation.Step]) -> ScenarioDraft {
    var list = StepList(steps)
    list.observe(observed)
    for index in list.entries.indices {
      list.entries[index].pinTrigger()
      if list.entries[index].hasDynamicTarget || list.entries[index].hasRandomTarget {
        list.entries[index].pinTarget()
      }
    }
    list.remove(list.entries.filter { $0.began == nil && !$0.isRecovery }.map(\.id))
    var draft = self
    draft.steps = list.renumbered
    return draft
  }
}
