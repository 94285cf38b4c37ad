import Environment
package import Harness
import Judging
import Operations
import Relays

/// What in a schedule will hardly do what its author means, told before anything is started.
package struct ScheduleDoubts {
  /// A sentence each, in the order of the steps.
  package private(set) var sentences: [String] = []

  /// A fault in force; a step with a list of targets has one for each.
  private struct Lasting: Equatable {
    var step: PlannedStep
    var kind: FaultKind
    var target: FaultTarget?

    /// Whether it may take several steps to undo it.
    var mayBeSeveral: Bool {
      if case .sameAs? = target { true } else { target == .minority || target == .half }
    }
  }

  /// Looks through the steps of a plan.
  package init(_ plan: TestPlan) {
    var lasting: [Lasting] = []
    var partlyEnded: [Lasting] = []
    for planned in plan.schedule.steps {
      let (step, kind) = (PlannedStep(planned), planned.fault.kind)
      let targets = Self.members(of: planned.fault.target, in: plan)
      if case .slowLinks(_, let conditions) = planned.fault, let limit = Self.exceeded(conditions) {
        sentences.append("\(Self.name(step)) will fail on a real cluster: \(limit)")
      }
      if kind.isRestoring {
        let ended = targets.flatMap { Self.ended(by: step, kind, of: $0, among: lasting) }
        if ended.isEmpty, !planned.isOptional,
          !partlyEnded.contains(where: { $0.kind.endedBy == kind })
        {
          sentences.append(
            "\(Self.name(step)) has nothing to undo: no earlier step injects a matching fault")
        }
        if kind != .heal {
          partlyEnded += ended.filter { !targets.contains($0.target) && $0.mayBeSeveral }
        }
        lasting.removeAll { entry in ended.contains(entry) }
      } else if kind == .replaceNode {
        let ended = targets.flatMap { Self.ended(by: step, .start, of: $0, among: lasting) }
        lasting.removeAll(where: ended.contains)
      } else if kind == .upgrade || kind == .restart {
        // They start what was stopped.
        lasting.removeAll { $0.kind.endedBy == .start }
      } else if kind.endedBy != nil {
        lasting += targets.map { Lasting(step: step, kind: kind, target: $0) }
      }
    }
    // The run repairs what such a schedule leaves broken.
    if plan.schedule.hasOptionalSteps { return }
    let onePerStep = lasting.filter { entry in
      !entry.kind.isUndoneAutomatically && !entry.kind.isPermanent
        && lasting.first(where: { $0.step.id == entry.step.id }) == entry
    }
    sentences += onePerStep.map { entry in
      let end = entry.kind.endedBy?.rawValue ?? ""
      let waits = plan.deadlines.recovery + plan.deadlines.drain
      return
        "\(Self.name(entry.step)) is never undone: without a later \(end) step the cluster may "
        + "not recover, so no queue is confirmed empty, and the run waits for up to "
        + Readable.setting(waits)
    }
  }

  private static func members(of target: FaultTarget?, in plan: TestPlan) -> [FaultTarget?] {
    guard let target else { return [nil] }
    return target.members.flatMap { $0 == .all ? plan.nodes.map { .node($0) } : [$0] }
  }

  /// The steps that one surely or perhaps undoes: whom a drawn target meets is not known yet.
  private static func ended(
    by step: PlannedStep, _ kind: FaultKind, of target: FaultTarget?, among lasting: [Lasting]
  ) -> [Lasting] {
    let candidates = lasting.filter { $0.kind.endedBy == kind }
    if let one = step.ends { return candidates.filter { $0.step.id == one } }
    if kind == .heal { return candidates }
    let exact = candidates.filter { target == $0.target || target == .sameAs($0.step.id) }
    return exact.isEmpty ? candidates : exact
  }

  /// The limit of the TCP proxies that these conditions exceed; nil if there is none.
  private static func exceeded(_ conditions: LinkConditions) -> String? {
    // Packet loss, duplication and reordering are left to the kernel, and the rest with them.
    if conditions.packets.isHarmful { return nil }
    if max(conditions.delay, conditions.jitter) > LinkShape.longestDelay {
      return "the limit for delay and jitter is \(LinkShape.longestDelay.written)"
    }
    if conditions.stallEvery > LinkShape.longestCycle {
      return "the limit for stall-every is \(LinkShape.longestCycle.written)"
    }
    guard conditions.bandwidth > 0, !LinkShape.rates.contains(conditions.bandwidth) else {
      return nil
    }
    return "bytes-per-second must be from \(Readable.count(LinkShape.rates.lowerBound)) to "
      + Readable.count(LinkShape.rates.upperBound)
  }

  private static func name(_ step: PlannedStep) -> String {
    "step \(step.id) (\(step.name)\(step.target.isEmpty ? "" : " \(step.target)"))"
  }
}
