package import Harness
import Judging
import Operations

/// What in a schedule will hardly do what its author means, told before anything is started.
package struct ScheduleDoubts {
  /// A sentence each, in the order of the steps.
  package private(set) var sentences: [String] = []

  private struct Lasting {
    var step: PlannedStep
    var kind: FaultKind
  }

  /// Looks through the steps of a plan.
  package init(_ plan: TestPlan) {
    var lasting: [Lasting] = []
    for step in PlannedSchedule(plan.schedule).steps {
      guard let kind = FaultKind(rawValue: step.name) else { continue }
      if kind.isRestoring {
        let ended = Self.ended(by: step, kind, among: lasting)
        if ended.isEmpty {
          sentences.append(
            "\(Self.name(step)) has nothing to undo: no step before it does what it ends")
        }
        lasting.removeAll { entry in ended.contains(entry.step.id) }
      } else if kind == .upgrade || kind == .restart {
        // They start what was stopped.
        lasting.removeAll { $0.kind.endedBy == .start }
      } else if kind.lasts {
        lasting.append(Lasting(step: step, kind: kind))
      }
    }
    sentences += lasting.map { entry in
      let end = entry.kind.endedBy?.rawValue ?? ""
      let waits = plan.deadlines.recovery + plan.deadlines.drain
      return
        "\(Self.name(entry.step)) is never undone: without a later step \(end) the cluster may "
        + "not be well in the end, so that nothing is proved, and the run waits for that for up to "
        + Readable.setting(waits)
    }
  }

  /// The steps that one surely or perhaps undoes: whom a drawn target meets is not known yet.
  private static func ended(
    by step: PlannedStep, _ kind: FaultKind, among lasting: [Lasting]
  ) -> [FaultID] {
    let candidates = lasting.filter { $0.kind.endedBy == kind }
    if let one = step.ends { return candidates.map(\.step.id).filter { $0 == one } }
    if kind == .heal { return candidates.map(\.step.id) }
    let exact = candidates.filter {
      step.target == $0.step.target || step.target == FaultTarget.sameAs($0.step.id).words
    }
    return (exact.isEmpty ? candidates : exact).map(\.step.id)
  }

  private static func name(_ step: PlannedStep) -> String {
    "step \(step.id) (\(step.name)\(step.target.isEmpty ? "" : " \(step.target)"))"
  }
}
