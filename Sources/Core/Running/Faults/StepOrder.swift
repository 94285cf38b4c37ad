import Harness
import Operations

/// Which steps of a schedule delay which others when they are late.
///
/// Steps have an order if they count from the same instant: the start of the load, or one trigger.
struct StepOrder {
  private let steps: [FaultStep]
  /// The steps that may wait for a later one to choose their target. Nothing waits for them.
  private var unordered: Set<FaultID> = []

  init(_ schedule: FaultSchedule) {
    steps = schedule.steps
    for step in steps {
      let references = steps.filter { step.prerequisites.contains($0.id) }
      if references.contains(where: { unordered.contains($0.id) || step.mayPrecede($0) }) {
        unordered.insert(step.id)
      }
    }
  }

  /// Optional steps are independent of each other, unless one refers to another.
  func predecessors(of step: FaultStep) -> [FaultID] {
    steps.filter { other in
      other.precedes(step) && !unordered.contains(other.id)
        && !(step.isOptional && other.isOptional && !step.prerequisites.contains(other.id))
    }.map(\.id)
  }
}

extension FaultStep {
  fileprivate func precedes(_ other: FaultStep) -> Bool {
    switch (trigger, other.trigger) {
    case (.at(let time), .at(let later)): time < later
    case (.on(let event, let delay, _), .on(let same, let later, _)):
      event == same && armedFrom == other.armedFrom && delay < later
    default: false
    }
  }

  /// A fixed time may come before any trigger.
  fileprivate func mayPrecede(_ other: FaultStep) -> Bool {
    precedes(other) || (trigger.occasion == nil && other.trigger.occasion != nil)
  }
}
